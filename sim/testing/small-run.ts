// Tests a checker that needs running nodes, which a scripted history does not have.

import type { CheckerFactory } from '../check/checker.ts';
import type { Mutation, Patch } from '../check/mutant.ts';
import { quiet } from '../options/table.ts';
import type { Options } from '../plan/options.ts';
import { type Decision, sorted, type WorkloadName } from '../plan/plan.ts';
import { run } from '../run.ts';
import { defaultPlan, workloadOf } from '../workloads.ts';

const OPTIONS = quiet({ nodes: 2, clients: 2, safetySecs: 12, flowsPerHour: 7200, pageRecords: 2 });

interface Setting {
  readonly seed?: number;
  readonly workload?: WorkloadName;
  /** Added to those of the seed. */
  readonly script?: readonly Decision[];
  readonly patch?: Patch | undefined;
}

/** What a checker finds in a few seconds of a cluster with this build; empty if nothing. */
export function findingOf(
  checker: CheckerFactory,
  build: Mutation,
  options: Partial<Options> = {},
  { seed = 1, workload = 'kv', script = [], patch }: Setting = {},
): string {
  const drawn = defaultPlan(seed, { ...OPTIONS, ...options }, workload);
  const decisions = sorted([...drawn.decisions, ...script]);
  const setup = { ...workloadOf(drawn), checkers: [checker], build, maxEvents: 5000 };
  const restore = patch?.();
  try {
    const { violations, failure } = run({ ...drawn, decisions }, setup);
    return violations[0]?.explanation.at(-1) ?? failure ?? '';
  } finally {
    restore?.();
  }
}
