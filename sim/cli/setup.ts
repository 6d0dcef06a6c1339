// The setup for command-line runs: all actors and checkers, plus real cryptography for the runs
// that ask for it.

import type { Plan } from '../plan/plan.ts';
import type { Setup } from '../run.ts';
import { workloadOf } from '../workloads.ts';
import { realCrypto } from './real-crypto.ts';

export function setupOf(plan: Plan): Setup {
  return { ...workloadOf(plan), realCrypto };
}
