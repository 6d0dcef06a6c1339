// The two tasks of a hunt's worker threads: run a seed, and shrink a failing one. Tasks and results
// are plain data.

import type { Checker } from '../../check/checker.ts';
import { EXIT_CODES, type Result } from '../../check/verdict.ts';
import type { Trial } from '../../hunt/tally.ts';
import type { Plan } from '../../plan/plan.ts';
import { run, type Setup } from '../../run.ts';
import { outcomeOf } from '../../scenario/run.ts';
import { shrink, shrunkScenario, shrunkText } from '../../scenario/shrink.ts';
import type { Attempt } from '../../scenario/shrink-search.ts';
import { defaultPlan } from '../../workloads.ts';
import type { Arguments } from '../command/arguments.ts';
import { NOT_DETERMINISTIC } from '../run/single-run.ts';
import { setupOf } from '../setup.ts';

export interface HuntTask extends Pick<Arguments, 'overrides' | 'workload'> {
  readonly seed: number;
  readonly maxEvents: number;
  /** Run the seed twice to check determinism. */
  readonly isChecked: boolean;
}

export interface ShrunkSeed {
  readonly scenario: string;
  readonly summary: string;
}

const MAX_SHRINK_RUNS = 600;
const MAX_SHRINK_MS = 60_000;

/** `heartbeat` is called on every event. */
export function runTrial(task: HuntTask, heartbeat: () => void): Trial {
  const { seed, maxEvents } = task;
  const plan = planFor(task);
  const setup: Setup = { ...setupOf(plan), maxEvents, traceSink: heartbeat };
  const { result, probes } = runWithProbes(plan, setup);
  const seen = { seed, events: result.events, probes };
  if (task.isChecked && run(plan, setup).traceHash !== result.traceHash) {
    const cause = 'two runs of one seed differ';
    const failure = { cause, code: NOT_DETERMINISTIC, canShrink: false };
    return { ...seen, outcome: 'nondeterministic', failure };
  }
  const { verdict } = result;
  if (verdict === 'pass') return { ...seen, outcome: seen.events >= maxEvents ? 'capped' : 'pass' };
  const failure = { cause: causeOf(result), code: EXIT_CODES[verdict], canShrink: true };
  return { ...seen, outcome: verdict, failure };
}

/** Returns the smallest scenario found within `maxMs`. Throws if the seed does not fail. */
export function shrinkTrial(
  task: HuntTask,
  heartbeat: () => void,
  maxMs: number = MAX_SHRINK_MS,
): ShrunkSeed {
  const plan = planFor(task);
  const deadlineMs = performance.now() + maxMs;
  const attempt: Attempt = (candidate, wanted) => {
    const maxEvents = Math.min(wanted, task.maxEvents);
    return outcomeOf(run(candidate, { ...setupOf(plan), maxEvents, traceSink: heartbeat }));
  };
  const shrunk = shrink(plan, attempt, {
    maxRuns: MAX_SHRINK_RUNS,
    isOutOfTime: () => performance.now() >= deadlineMs,
  });
  if (shrunk === undefined) throw new Error('the seed did not fail a second time');
  return { scenario: shrunkScenario(shrunk), summary: shrunkText(shrunk) };
}

export function planFor({ seed, overrides, workload }: HuntTask): Plan {
  return defaultPlan(seed, overrides, workload);
}

/** Also collects the probes that checkers count, which a run omits if it ends early. */
function runWithProbes(plan: Plan, setup: Setup): { result: Result; probes: readonly string[] } {
  const checkers: Checker[] = [];
  const factories = setup.checkers.map((make) => () => {
    checkers.push(make());
    return checkers.at(-1)!;
  });
  const result = run(plan, { ...setup, checkers: factories });
  const counted = checkers.flatMap((checker) => [...(checker.marks?.() ?? [])]);
  const reached = [...Object.entries(result.marks), ...counted].filter(([, count]) => count > 0);
  return { result, probes: [...new Set(reached.map(([name]) => name))] };
}

/** The checker and invariant, or the core's error without the numbers that vary between runs. */
export function causeOf({ failure, violations }: Pick<Result, 'failure' | 'violations'>): string {
  if (failure === undefined) {
    // A safety violation must not hide in the group of a liveness violation that came before it.
    const safety = violations.find(({ checker }) => !checker.startsWith('liveness'));
    const shown = [...new Set([violations[0]!, safety ?? violations[0]!])];
    return shown.map(({ checker, invariant }) => `${checker}: ${invariant}`).join('; then ');
  }
  const message = failure.split('\n')[0]!.replace(/^n\d+ threw at .*?: /, '');
  return `the core threw ${message.replace(/\d+/g, 'N')}`;
}
