// The reasons for which a checker may excuse what would otherwise violate its invariant.
// docs/simulator.md explains each.

export const ALLOWANCES = [
  'swept',
  'purged',
  'lost-disk',
  'cannot-sign',
  'certificate-in-transit',
  'disk-repair',
  'duplicated-put',
  'earlier-release',
  'foreign-nonce',
  'last-of-two-voters',
  'long-scan',
  'only-new-peers',
  'removed-meanwhile',
  'stale-crl',
  'stalled-log',
  'two-csrs',
  'unprinted-audit-lines',
] as const;

export type Allowance = (typeof ALLOWANCES)[number];
