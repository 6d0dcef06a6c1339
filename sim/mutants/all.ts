// All mutants (seeded defects), and the small base configuration in which they run.
// Invariant: names are unique sentences.

import type { Options } from '../plan/options.ts';
import { quiet } from '../plan/options.ts';
import { ACKNOWLEDGEMENTS } from './acknowledgements.ts';
import { CLOCK } from './clock.ts';
import { CLUSTER } from './cluster.ts';
import { COMMITS } from './commits.ts';
import { CRL } from './crl.ts';
import { EXCHANGE } from './exchange.ts';
import { GRANTS } from './grants.ts';
import { GUARDS } from './guards.ts';
import { HISTORY } from './history.ts';
import { ISSUING } from './issuing.ts';
import { JOBS } from './jobs.ts';
import { KV_MUTANTS } from './kv.ts';
import { LEASES } from './leases.ts';
import { LOG } from './log.ts';
import { MANUAL_MUTANTS } from './manual.ts';
import { MEMBERS } from './members.ts';
import type { Mutant } from './mutant.ts';
import { PROTOCOL } from './protocol.ts';
import { RELEASES } from './releases.ts';
import { ROLLOVER } from './rollover.ts';
import { ROTATION } from './rotation.ts';
import { RULES } from './rules.ts';
import { STORAGE } from './storage.ts';
import { SUCCESSION } from './succession.ts';

export const MUTANTS: readonly Mutant[] = [
  ...STORAGE,
  ...HISTORY,
  ...EXCHANGE,
  ...PROTOCOL,
  ...ISSUING,
  ...CLUSTER,
  ...MEMBERS,
  ...SUCCESSION,
  ...GUARDS,
  ...LOG,
  ...RULES,
  ...GRANTS,
  ...CRL,
  ...ROTATION,
  ...CLOCK,
  ...ROLLOVER,
  ...KV_MUTANTS,
  ...JOBS,
  ...COMMITS,
  ...RELEASES,
  ...ACKNOWLEDGEMENTS,
  ...LEASES,
  ...MANUAL_MUTANTS,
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
