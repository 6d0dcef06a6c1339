// The state of a shrink: the smallest failing plan so far, and the test that a candidate must pass.

import { happens, type Plan, sorted } from '../plan/plan.ts';

/** The outcome of running a plan. */
export interface PlanResult {
  /** The invariants that it violated. */
  readonly promises: readonly string[];
  readonly events: number;
  /** The time of the first violation. */
  readonly brokenAtUs: number;
}

/** Runs a plan, and may stop after `maxEvents`. */
export type Attempt = (plan: Plan, maxEvents: number) => PlanResult;

export interface ShrinkOptions {
  /** The budget of runs. When it is spent, the smallest plan so far is the result. */
  readonly maxRuns: number;
  /** Called whenever a candidate is accepted. */
  readonly progress?: (state: { readonly runs: number; readonly events: number }) => void;
}

/** A candidate may take slightly more events if it is simpler in other ways. */
const TOLERANCE = 1.02;

export class Search {
  readonly promise: string;
  readonly #attempt: Attempt;
  readonly #options: ShrinkOptions;
  readonly #allowed: ReadonlySet<string>;
  readonly #tried = new Set<string>();
  #plan: Plan;
  #outcome: PlanResult;
  #runs = 0;

  constructor(
    start: { readonly plan: Plan; readonly outcome: PlanResult; readonly promise: string },
    attempt: Attempt,
    options: ShrinkOptions,
  ) {
    this.promise = start.promise;
    this.#plan = start.plan;
    this.#outcome = start.outcome;
    this.#allowed = new Set(start.outcome.promises);
    this.#attempt = attempt;
    this.#options = options;
  }

  get plan(): Plan {
    return this.#plan;
  }

  get outcome(): PlanResult {
    return this.#outcome;
  }

  get runs(): number {
    return this.#runs;
  }

  get isOver(): boolean {
    return this.#runs >= this.#options.maxRuns;
  }

  /** Runs a candidate, and accepts it if it fails the same way within the event limit. */
  try(candidate: Plan): boolean {
    const plan = tidied(candidate);
    const text = JSON.stringify(plan);
    if (this.isOver || this.#tried.has(text) || text === JSON.stringify(this.#plan)) return false;
    this.#tried.add(text);
    this.#runs++;
    const maxEvents = Math.ceil(this.#outcome.events * TOLERANCE);
    const outcome = this.#attempt(plan, maxEvents);
    const { promises, events } = outcome;
    const isSame =
      promises.includes(this.promise) && promises.every((one) => this.#allowed.has(one));
    if (!isSame || events > maxEvents) return false;
    this.#plan = plan;
    this.#outcome = outcome;
    this.#options.progress?.({ runs: this.#runs, events });
    return true;
  }
}

/** Sorts the decisions and drops those that never run, which a scenario file would reject. */
export function tidied(plan: Plan): Plan {
  const decisions = plan.decisions.filter((decision) => happens(decision, plan.options));
  return { ...plan, decisions: sorted(decisions) };
}
