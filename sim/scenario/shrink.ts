// Makes a failing plan small while the same promise stays broken: delta debugging (Zeller and
// Hildebrandt, 2002) over decisions, nodes, clients, time and options. Keyed randomness makes it
// work: what is taken out shifts nothing else.
// Invariant: the result breaks the promise, breaks none that the original kept, and takes no more
// steps than the original. Never here: what a smaller plan is (shrink-passes.ts), running.

import type { Plan } from '../plan/plan.ts';
import { type Scenario, writeScenario } from './scenario.ts';
import { PASSES } from './shrink-passes.ts';
import { type Attempt, Search, type ShrinkOptions, tidied } from './shrink-search.ts';

export interface Shrunk {
  readonly plan: Plan;
  readonly promise: string;
  readonly runs: number;
  readonly eventsBefore: number;
  readonly eventsAfter: number;
}

/** Shrinks a plan that breaks a promise; undefined when it breaks none. */
export function shrink(given: Plan, attempt: Attempt, options: ShrinkOptions): Shrunk | undefined {
  const plan = tidied(given);
  const outcome = attempt(plan, Number.POSITIVE_INFINITY);
  const [promise] = outcome.promises;
  if (promise === undefined) return undefined;
  const search = new Search({ plan, outcome, promise }, attempt, options);
  for (let before = -1; before !== sizeOf(search) && !search.isOver; ) {
    before = sizeOf(search);
    for (const pass of PASSES) pass(search);
  }
  return {
    plan: search.plan,
    promise,
    runs: search.runs,
    eventsBefore: outcome.events,
    eventsAfter: search.outcome.events,
  };
}

/** The text of a scenario file that shows what a shrunk plan shows; `why` is to be filled in. */
export function shrunkScenario({ plan, promise }: Shrunk): string {
  const scenario: Scenario = {
    why: 'TODO: say in a sentence how this comes about.',
    plan,
    expectation: { kind: 'violates', promise },
    shows: [],
  };
  return writeScenario(scenario);
}

/** `12345 events became 678 (5 %) in 90 runs`. */
export function shrunkText({ eventsBefore, eventsAfter, runs, plan }: Shrunk): string {
  const percent = Math.ceil((100 * eventsAfter) / eventsBefore);
  const world = `${plan.options.nodes} nodes, ${plan.decisions.length} decisions`;
  return `${eventsBefore} events became ${eventsAfter} (${percent} %) in ${runs} runs: ${world}`;
}

/** Changes whenever the plan does: passes are repeated until none of them helps. */
function sizeOf({ plan }: Search): number {
  return JSON.stringify(plan).length * 1_000_003 + plan.decisions.length;
}
