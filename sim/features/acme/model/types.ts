// The types that all parts of the reference model share.

import type { Record } from '../../../../core/crdt/record.ts';
import type { Policy } from '../../../../core/features/acme/policy.ts';

/** One node's records at a point in time. */
export interface ModelStore {
  /** The node's current policy. */
  readonly policy: Policy;
  get(kind: string, id: string): Record | undefined;
  /** Accounts that have or had a key, by its thumbprint. */
  accountsOf(thumbprint: string): readonly Record[];
  /** The ID of the account that a key created, even if this node lacks it. */
  createdBy(thumbprint: string): string | undefined;
  authorizationsOf(account: string): readonly Record[];
  /** Orders that claim to replace the certificate with this serial number. */
  ordersReplacing(serial: string): readonly Record[];
  /** The renewals of a STAR order. */
  renewalsOf(order: string): readonly Record[];
}

/** A status, or a problem type with its status: `200`, `401 unauthorized`. */
export type StatusText = string;
