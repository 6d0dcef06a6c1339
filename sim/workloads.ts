// The workloads by name, and the plan that a seed generates for each.

import { BUGS } from './bugs.ts';
import { KV } from './features/kv/workload.ts';
import { AKAMU } from './features.ts';
import { workloadFor } from './options/focus.ts';
import { planOf } from './options/resolve.ts';
import { disabledOptions, type WorkloadChoice } from './options/workload.ts';
import { inBursts, planAbsences } from './plan/long-runs.ts';
import type { Options } from './plan/options.ts';
import type { Plan, WorkloadName } from './plan/plan.ts';
import type { Workload } from './run.ts';
import { planComebacks } from './timing/comebacks.ts';

/** The size from which a swarm must hit the required marks of its workload. */
export const REQUIRED_MARKS_SEEDS = 200;

/** The plan for a seed, using the default planners. With `any`, the seed picks the workload. */
export function defaultPlan(
  seed: number,
  overrides: Partial<Options> = {},
  wanted: WorkloadChoice = 'acme',
): Plan {
  const workload = wanted === 'any' ? workloadFor(seed, overrides) : wanted;
  const planners = [
    ...workloadOf({ workload }).planners.map(inBursts),
    planAbsences,
    planComebacks,
  ];
  const plan = planOf(seed, { ...overrides, ...disabledOptions(workload) }, planners);
  return workload === 'acme' ? plan : { ...plan, workload };
}

export const WORKLOADS: { readonly [name in WorkloadName]: Workload } = {
  acme: AKAMU,
  kv: KV,
};

export function workloadOf({
  workload = 'acme',
  bug,
}: {
  readonly workload?: WorkloadName | undefined;
  readonly bug?: string;
}): Workload {
  if (bug === undefined) return WORKLOADS[workload];
  // A replay must stop where the playground did, to get the same trace hash.
  return { ...WORKLOADS[workload], build: BUGS.get(bug)!.build, maxViolations: 1 };
}
