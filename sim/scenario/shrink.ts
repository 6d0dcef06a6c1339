// Shrinks a failing plan by delta debugging (Zeller and Hildebrandt, 2002) over decisions, nodes,
// clients, time and options. This works because randomness is keyed: removing one thing shifts
// nothing else. The result violates the same invariant, violates none that the original satisfied,
// and each accepted candidate takes at most 2% more events than the one before. The passes are in
// shrink-passes.ts. Once they are done, shrink-messages.ts replaces rates of message faults with
// the single messages that matter, which may add events, and the passes run again.

import { pluralize } from '../../core/lib/time.ts';
import type { Plan } from '../plan/plan.ts';
import { type Scenario, writeScenario } from './scenario.ts';
import { shrinkMessages } from './shrink-messages.ts';
import { PASSES, resetOptionGroups } from './shrink-passes.ts';
import { type Attempt, Search, type ShrinkOptions, tidied } from './shrink-search.ts';

export interface Shrunk {
  readonly plan: Plan;
  readonly invariant: string;
  readonly runs: number;
  /** The search stopped early, so the plan may shrink further. */
  readonly isOutOfTime: boolean;
  readonly isInterrupted: boolean;
  readonly eventsBefore: number;
  readonly eventsAfter: number;
}

export const WHY_PLACEHOLDER = 'TODO: describe the bug in one sentence.';

/** Returns undefined if the plan violates no invariant, or its first run is interrupted. */
export function shrink(given: Plan, attempt: Attempt, options: ShrinkOptions): Shrunk | undefined {
  const plan = tidied(given);
  const outcome = attempt(plan, Number.POSITIVE_INFINITY);
  const [invariant] = outcome.invariants;
  const { cleanupRuns = 0, isInterrupted } = options;
  if (invariant === undefined || isInterrupted?.()) return undefined;
  const search = new Search({ plan, outcome, invariant }, attempt, options);
  repeatPasses(search);
  search.releaseReserve();
  shrinkMessages(search);
  repeatPasses(search);
  const cleanup = new Search(search, attempt, { maxRuns: cleanupRuns, isInterrupted });
  cleanup.releaseReserve();
  if (search.isOutOfTime) resetOptionGroups(cleanup);
  return {
    plan: cleanup.plan,
    invariant,
    runs: search.runs + cleanup.runs,
    isOutOfTime: search.isOutOfTime,
    isInterrupted: isInterrupted?.() ?? false,
    eventsBefore: outcome.events,
    eventsAfter: cleanup.outcome.events,
  };
}

/** Formats a shrunk plan as a scenario file, with a placeholder for `why`. */
export function shrunkScenario({ plan, invariant }: Shrunk): string {
  const scenario: Scenario = {
    why: WHY_PLACEHOLDER,
    plan,
    expectation: { kind: 'violates', invariant },
    shows: [],
  };
  return writeScenario(scenario);
}

/** `12345 events became 678 (5%) in 90 runs: 2 nodes, 1 decision`. */
export function shrunkText(
  { eventsBefore, eventsAfter, runs, plan, isOutOfTime, isInterrupted }: Shrunk,
  fileFlag = '--replay',
): string {
  const percent = Math.ceil((100 * eventsAfter) / eventsBefore);
  const size = `${pluralize(plan.options.nodes, 'node')}, ${pluralize(plan.decisions.length, 'decision')}`;
  const more = `; ran out of time, so ${fileFlag} FILE --shrink may reduce it further`;
  const note = isInterrupted ? '; unfinished, because it was interrupted' : isOutOfTime ? more : '';
  return `${eventsBefore} events became ${eventsAfter} (${percent}%) in ${pluralize(runs, 'run')}: ${size}${note}`;
}

function repeatPasses(search: Search): void {
  for (let before = -1; before !== sizeOf(search) && !search.isOver;) {
    before = sizeOf(search);
    for (const pass of PASSES) pass(search);
  }
}

/** A cheap fingerprint of the plan. The passes repeat until it stops changing. */
function sizeOf({ plan }: Search): number {
  return JSON.stringify(plan).length * 1_000_003 + plan.decisions.length;
}
