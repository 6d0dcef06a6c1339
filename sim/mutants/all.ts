// Every seeded defect, and the small rough world they are all shown in.
// Invariant: names are unique sentences.

import type { Options } from '../plan/options.ts';
import { quiet } from '../plan/options.ts';
import { CLUSTER } from './cluster.ts';
import { EXCHANGE } from './exchange.ts';
import { GUARDS } from './guards.ts';
import { HISTORY } from './history.ts';
import { ISSUING } from './issuing.ts';
import { KV_MUTANTS } from './kv.ts';
import { LOG } from './log.ts';
import { MEMBERS } from './members.ts';
import type { Mutant } from './mutant.ts';
import { PROTOCOL } from './protocol.ts';
import { RULES } from './rules.ts';
import { STORAGE } from './storage.ts';

export const MUTANTS: readonly Mutant[] = [
  ...STORAGE,
  ...HISTORY,
  ...EXCHANGE,
  ...PROTOCOL,
  ...ISSUING,
  ...CLUSTER,
  ...MEMBERS,
  ...GUARDS,
  ...LOG,
  ...RULES,
  ...KV_MUTANTS,
];

/** Forty seconds of two busy nodes: what a defect does not need is left out of its world. */
export const WORLD: Options = quiet({
  nodes: 2,
  clients: 5,
  safetySecs: 40,
  livenessSecs: 120,
  flowsPerHour: 1200,
  gossipIntervalMs: 500,
});
