// The reasons for which a checker may excuse what would otherwise violate its invariant.
// docs/internals/reference/allowances.md explains each.

export const ALLOWANCES = [
  'cannot-sign',
  'clock-doubt',
  'disk-repair',
  'displaced-member',
  'one-disk',
  'stale-after-fault',
  'unreachable-member',
  'duplicated-put',
  'foreign-nonce',
  'forged-data',
  'forwarding-lost',
  'held-entry',
  'last-of-two-voters',
  'lost-disk',
  'no-second-disk',
  'not-ready',
  'nothing-to-copy',
  'overloaded',
  'peer-may-know',
  'provider-outage',
  'pruned',
  'purged',
  'renewal-pending',
  'slow-download',
  'stale-crl',
  'stalled-log',
  'swept',
  'two-csrs',
  'unprinted-audit-lines',
] as const;

export type Allowance = (typeof ALLOWANCES)[number];
