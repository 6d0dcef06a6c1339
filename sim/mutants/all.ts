// All mutants (seeded defects), and the small base configuration in which they run.
// Invariant: names are unique sentences.

import { CLUSTER } from '../features/acme/mutants/cluster.ts';
import { GRANTS } from '../features/acme/mutants/grants.ts';
import { GUARDS } from '../features/acme/mutants/guards.ts';
import { HISTORY } from '../features/acme/mutants/history.ts';
import { ISSUING } from '../features/acme/mutants/issuing.ts';
import { MANUAL_MUTANTS } from '../features/acme/mutants/manual.ts';
import { PROTOCOL } from '../features/acme/mutants/protocol.ts';
import { RULES } from '../features/acme/mutants/rules.ts';
import { ROLLOVER } from '../features/ca/mutants.ts';
import { ROTATION } from '../features/cluster/mutants.ts';
import { LOG } from '../features/issuance-log/mutants.ts';
import { KV_MUTANTS } from '../features/kv/mutants.ts';
import { JOBS } from '../features/notifications/mutants.ts';
import { CRL } from '../features/revocation/mutants.ts';
import type { Options } from '../plan/options.ts';
import { quiet } from '../plan/options.ts';
import { ACKNOWLEDGEMENTS } from './acknowledgements.ts';
import { CLOCK } from './clock.ts';
import { COMMITS } from './commits.ts';
import { EXCHANGE } from './exchange.ts';
import { LEASES } from './leases.ts';
import { MEMBERS } from './members.ts';
import type { Mutant } from './mutant.ts';
import { RELEASES } from './releases.ts';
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
