// The types that all parts of the reference model share.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { Policy } from '../../../../core/features/acme/policy.ts';

/** One node's records at a point in time. */
export interface ModelStore {
  /** The node's current policy. */
  readonly policy: Policy;
  get(kind: string, id: string): StoredRecord | undefined;
  /** Accounts that have or had a key, by its thumbprint. */
  accountsOf(thumbprint: string): readonly StoredRecord[];
  /** The ID of the account that a key created, even if this node lacks it. */
  createdBy(thumbprint: string): string | undefined;
  authorizationsOf(account: string): readonly StoredRecord[];
  /** Orders that claim to replace the certificate with this serial number. */
  ordersReplacing(serial: string): readonly StoredRecord[];
  /** The renewals of a STAR order. */
  renewalsOf(order: string): readonly StoredRecord[];
}

/** A status, or a problem type with its status: `200`, `401 unauthorized`. */
export type StatusText = string;
