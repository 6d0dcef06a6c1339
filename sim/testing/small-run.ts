// Tests a checker that needs running nodes, which a scripted history does not have.

import type { CheckerFactory } from '../check/checker.ts';
import type { Mutation } from '../check/mutant.ts';
import { quiet } from '../options/table.ts';
import type { Options } from '../plan/options.ts';
import { run } from '../run.ts';
import { defaultPlan, workloadOf } from '../workloads.ts';

const OPTIONS = quiet({ nodes: 2, clients: 2, safetySecs: 12, flowsPerHour: 7200, pageRecords: 2 });

/** What a checker finds in a few seconds of a cluster with this build; empty if nothing. */
export function findingOf(
  checker: CheckerFactory,
  build: Mutation,
  options: Partial<Options> = {},
  { seed = 1, workload = 'kv' }: { seed?: number; workload?: 'kv' | 'acme' } = {},
): string {
  const plan = defaultPlan(seed, { ...OPTIONS, ...options }, workload);
  const setup = { ...workloadOf(plan), checkers: [checker], build, maxEvents: 5000 };
  const { violations, failure } = run(plan, setup);
  return violations[0]?.explanation.at(-1) ?? failure ?? '';
}
