// Runs one seed of a swarm. The outcome depends only on the task, and is plain data so that it can
// be sent between threads.

import { EXIT_CODES, type Result, type Verdict } from '../../check/verdict.ts';
import type { WorkloadChoice } from '../../options/workload.ts';
import type { Options } from '../../plan/options.ts';
import { run } from '../../run.ts';
import { symptomOf } from '../../trace/diagnosis.ts';
import { failuresOf } from '../../trace/failure.ts';
import { defaultPlan } from '../../workloads.ts';
import { check, NOT_DETERMINISTIC } from '../run/single-run.ts';
import { setupOf } from '../setup.ts';

export interface SeedTask {
  readonly seed: number;
  readonly overrides: Partial<Options>;
  readonly workload?: WorkloadChoice;
  /** Run the seed twice to check determinism. */
  readonly isChecked: boolean;
}

export interface SeedOutcome
  extends Pick<Result, 'events' | 'virtualUs' | 'marks' | 'judged' | 'excused' | 'figures'> {
  readonly seed: number;
  readonly verdict: Verdict | 'nondeterministic';
  readonly code: number;
  /** A one-line reason for the failure, or just the verdict if it passed. */
  readonly why: string;
  /** What a client or an operator would have seen. Empty if it passed. */
  readonly symptom: string;
}

export function trySeed({ seed, overrides, workload, isChecked }: SeedTask): SeedOutcome {
  const plan = defaultPlan(seed, overrides, workload);
  const result = run(plan, setupOf(plan));
  const { events, virtualUs, marks, judged, excused, figures, verdict } = result;
  const seen = { seed, events, virtualUs, marks, judged, excused, figures };
  const divergence = isChecked ? check(plan, result) : undefined;
  if (divergence !== undefined) {
    return {
      ...seen,
      verdict: 'nondeterministic',
      code: NOT_DETERMINISTIC,
      why: divergence[0] ?? 'nondeterministic',
      symptom: 'Two runs of one seed differ. Replay it with --check.',
    };
  }
  const [first] = failuresOf(result);
  const symptom = first === undefined ? '' : symptomOf(first);
  return { ...seen, verdict, code: EXIT_CODES[verdict], why: whyOf(result), symptom };
}

function whyOf(result: Result): string {
  if (result.failure !== undefined) return result.failure.split('\n')[0]!;
  const [first] = result.violations;
  return first === undefined ? result.verdict : `${first.invariant} (checker ${first.checker})`;
}
