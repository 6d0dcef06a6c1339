// The state of a shrink: the smallest failing plan so far, and the test that a candidate must pass.

import { happens, type Plan, sorted } from '../plan/plan.ts';

/** What came of running a plan. */
export interface PlanResult {
  /** The promises it broke. */
  readonly promises: readonly string[];
  readonly events: number;
  /** When the first of them broke. */
  readonly brokenAtUs: number;
}

/** Runs a plan; may stop after so many events. */
export type Attempt = (plan: Plan, maxEvents: number) => PlanResult;

export interface ShrinkOptions {
  /** Runs that may be made; the smallest plan found by then is the result. */
  readonly maxRuns: number;
  /** Is told of every step down. */
  readonly progress?: (state: { readonly runs: number; readonly events: number }) => void;
}

/** A candidate may take a little longer if it is simpler otherwise. */
const TOLERANCE = 1.02;

/** The smallest failing plan so far, and the runs that are left to find a smaller one. */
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

  /** Runs a candidate; takes it when it fails in the same way and is no longer. */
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

/** By time, without what never happens: a scenario file may not say that. */
export function tidied(plan: Plan): Plan {
  const decisions = plan.decisions.filter((decision) => happens(decision, plan.options));
  return { ...plan, decisions: sorted(decisions) };
}
