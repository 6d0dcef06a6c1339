// The state of a shrink: the smallest failing plan so far, and the test that a candidate must pass.

import { isByzantine } from '../plan/members.ts';
import type { Options } from '../plan/options.ts';
import { clientEndpoint, type Decision, happens, type Plan, sorted } from '../plan/plan.ts';

/** The outcome of running a plan. */
export interface PlanResult {
  /** The invariants that it violated. */
  readonly invariants: readonly string[];
  readonly events: number;
  /** The time of the first violation. */
  readonly brokenAtUs: number;
  /** The faults of single messages that the plan's rates caused. */
  readonly messageFaults?: readonly Decision[] | undefined;
}

/** Runs a plan, and may stop after `maxEvents`. */
export type Attempt = (plan: Plan, maxEvents: number) => PlanResult;

export interface ShrinkOptions {
  /** The budget of runs. When it is spent, the smallest plan so far is the result. */
  readonly maxRuns: number;
  /** Asked before each run. Once it returns true, the search ends as if the budget were spent. */
  readonly isOutOfTime?: () => boolean;
  /** Asked after each run. Once it returns true, that run does not count, and the search ends. */
  readonly isInterrupted?: (() => boolean) | undefined;
  /** Further runs after the time is up, which only reset options. */
  readonly cleanupRuns?: number;
  /** Called whenever a candidate is accepted. */
  readonly progress?: (state: { readonly runs: number; readonly events: number }) => void;
}

/** A candidate may take slightly more events if it is simpler in other ways. */
const TOLERANCE = 1.02;
/** The share of the budget that is held back while the plan has rates of message faults. */
const RESERVE = 0.4;

export class Search {
  readonly invariant: string;
  readonly #attempt: Attempt;
  readonly #options: ShrinkOptions;
  readonly #allowed: ReadonlySet<string>;
  /** The event limit that each candidate had. */
  readonly #tried = new Map<string, number>();
  #plan: Plan;
  #outcome: PlanResult;
  #runs = 0;
  #hasReserve = true;
  #isOutOfTime = false;

  constructor(
    start: { readonly plan: Plan; readonly outcome: PlanResult; readonly invariant: string },
    attempt: Attempt,
    options: ShrinkOptions,
  ) {
    this.invariant = start.invariant;
    this.#plan = start.plan;
    this.#outcome = start.outcome;
    this.#allowed = new Set(start.outcome.invariants);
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

  get isOutOfTime(): boolean {
    return this.#isOutOfTime;
  }

  get isOver(): boolean {
    if (this.#isOutOfTime || this.#options.isInterrupted?.()) return true;
    const isReserved = this.#hasReserve && (this.#outcome.messageFaults?.length ?? 0) > 0;
    return this.#runs >= this.#options.maxRuns * (isReserved ? 1 - RESERVE : 1);
  }

  /** Makes the whole budget available. */
  releaseReserve(): void {
    this.#hasReserve = false;
  }

  /** Returns to a plan that was accepted earlier. */
  restore(plan: Plan, outcome: PlanResult): void {
    this.#plan = plan;
    this.#outcome = outcome;
  }

  /** Runs a candidate, and accepts it if it fails the same way within the event limit. */
  try(candidate: Plan, maxEvents: number = Math.ceil(this.#outcome.events * TOLERANCE)): boolean {
    const plan = tidied(candidate);
    const text = JSON.stringify(plan);
    const isTried = (this.#tried.get(text) ?? 0) >= maxEvents;
    if (this.isOver || isTried || text === JSON.stringify(this.#plan)) return false;
    this.#isOutOfTime = this.#options.isOutOfTime?.() ?? false;
    if (this.#isOutOfTime) return false;
    this.#tried.set(text, maxEvents);
    this.#runs++;
    const outcome = this.#attempt(plan, maxEvents);
    if (this.#options.isInterrupted?.()) return false;
    const { invariants, events } = outcome;
    const isSame =
      invariants.includes(this.invariant) && invariants.every((one) => this.#allowed.has(one));
    if (!isSame || events > maxEvents) return false;
    this.#plan = plan;
    this.#outcome = outcome;
    this.#options.progress?.({ runs: this.#runs, events });
    return true;
  }
}

/** Sorts the decisions and drops those that never run, which a scenario file would reject. */
export function tidied(plan: Plan): Plan {
  const decisions = plan.decisions.filter((decision) => {
    return happens(decision, plan.options) && isPossible(decision, plan.options);
  });
  return { ...plan, decisions: sorted(decisions) };
}

/** False for the fault of a message whose client is gone, or whose sender is no longer Byzantine. */
function isPossible(decision: Decision, options: Options): boolean {
  if (decision.kind !== 'message') return true;
  const { from, to, fate } = decision;
  if (Math.max(from, to) > clientEndpoint(options.clients)) return false;
  return fate !== 'altered' || isByzantine(from, options);
}
