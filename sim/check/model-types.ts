// The types that all parts of the reference model share.

import type { Policy } from '../../core/contract/policy.ts';
import type { Record } from '../../core/crdt/record.ts';

/** The records of one node at one moment. */
export interface Shelf {
  /** What the operator of this node has decided, by now. */
  readonly policy: Policy;
  get(kind: string, id: string): Record | undefined;
  /** Accounts that have or had a key, by its thumbprint. */
  accountsOf(thumbprint: string): readonly string[];
  /** Accounts that an external account key was used for. */
  accountsBoundTo(kid: string): readonly string[];
  /** Valid authorizations of an account. */
  authorizationsOf(account: string): readonly Record[];
  /** Orders that say that they replace the certificate with this serial number. */
  ordersReplacing(serial: string): readonly Record[];
}

/** A status, or a problem type with its status: `200`, `401 unauthorized`. */
export type StatusText = string;
