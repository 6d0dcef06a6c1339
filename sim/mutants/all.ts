// All mutants (seeded defects), and the small base configuration in which they run.
// Invariant: no two mutants have the same name, or prove the same rule.

import type { Mutant } from '../check/mutant.ts';
import { KV_MUTANTS } from '../features/kv/mutants.ts';
import { FEATURES } from '../features.ts';
import { quiet } from '../options/table.ts';
import type { Options } from '../plan/options.ts';
import { DELETIONS } from './deletions.ts';
import { EXCHANGE } from './exchange.ts';
import { LEASES } from './leases.ts';
import { MEMBERS } from './members.ts';
import { STORAGE } from './storage.ts';

export const MUTANTS: readonly Mutant[] = [
  ...STORAGE,
  ...EXCHANGE,
  ...MEMBERS,
  ...DELETIONS,
  ...LEASES,
  ...FEATURES.flatMap(({ mutants = [] }) => mutants),
  ...KV_MUTANTS,
];

/** Forty seconds of two busy nodes. Each mutant adds only the faults that it needs. */
export const WORLD: Options = quiet({
  nodes: 2,
  clients: 5,
  safetySecs: 40,
  livenessSecs: 120,
  flowsPerHour: 1200,
  gossipIntervalMs: 500,
});
