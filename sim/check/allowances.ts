// The reasons for which a checker may excuse what would otherwise violate its invariant.
// docs/simulator.md explains each.

export const ALLOWANCES = ['stalled-log'] as const;

export type Allowance = (typeof ALLOWANCES)[number];
