// The setup for command-line runs: all actors and checkers, plus real cryptography for the runs
// that ask for it.

import type { Result } from '../check/verdict.ts';
import type { Plan } from '../plan/plan.ts';
import { run, type Setup } from '../run.ts';
import { workloadOf } from '../workloads.ts';
import { realCrypto } from './real-crypto.ts';

export function setupOf(plan: Plan): Setup {
  return { ...workloadOf(plan), realCrypto };
}

export function runPlan(plan: Plan, changes: Partial<Setup> = {}): Result {
  return run(plan, { ...setupOf(plan), ...changes });
}
