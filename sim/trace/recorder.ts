// Receives every observation of a run: counts it, folds it into the trace hash, passes it to the
// checkers that watch its kind, and keeps recent ones to explain violations. The hash covers all
// observations in order, regardless of which checkers or sinks are attached.

import type { Checker, CheckerFactory, Finding, Violation } from '../check/checker.ts';
import { RunningHash } from '../lib/hash.ts';
import type { Allowance } from '../world/allowances.ts';
import type { Observation, ObservationKind } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';
import { foldObservation } from './hash.ts';
import { LastChanges } from './last-changes.ts';
import type { Tracer } from './tracer.ts';

/** Sees each observation with its number, from 0, after it was added to the hash. */
export type TraceSink = (observation: Observation, index: number, hash: RunningHash) => void;

const RECENT = 4096;
/** A run stops at its first violation, because later ones are mostly its consequences. */
const MAX_VIOLATIONS = 1;
/** A run stops between two events of the queue. One that yields this many more is an endless loop. */
const MAX_OVERRUN = 100_000;

export class Recorder {
  readonly hash: RunningHash = new RunningHash();
  readonly counts: Map<string, number> = new Map();
  readonly marks: Map<string, number> = new Map();
  /** How many cases each checker has judged, and how many each allowance has excused. */
  readonly judged: Map<string, number> = new Map();
  readonly excused: Map<Allowance, number> = new Map();
  readonly violations: Violation[] = [];
  checkers: readonly Checker[];
  readonly tracers: readonly Tracer[];
  readonly lastChanges: LastChanges;
  readonly #watching = new Map<ObservationKind, Checker[]>();
  readonly #sink: TraceSink | undefined;
  readonly #recent: Observation[] = [];
  #world!: WorldView;
  #events = 0;
  /** The checker that is being called. */
  #current!: Checker;

  readonly #limit: number;

  constructor(
    factories: readonly CheckerFactory[],
    sink: TraceSink | undefined,
    maxViolations: number = MAX_VIOLATIONS,
    tracers: readonly Tracer[] = [],
  ) {
    this.tracers = tracers;
    this.lastChanges = new LastChanges(tracers);
    this.#limit = maxViolations;
    this.checkers = factories.map((make) => make());
    this.#sink = sink;
    for (const checker of this.checkers) {
      for (const kind of checker.watches) {
        const others = this.#watching.get(kind);
        if (others === undefined) this.#watching.set(kind, [checker]);
        else others.push(checker);
      }
    }
  }

  /** Separate from the constructor, because the simulation is created after its recorder. */
  attach(world: WorldView): void {
    this.#world = world;
  }

  get events(): number {
    return this.#events;
  }

  /** Whether the violation limit has been reached. */
  get isOver(): boolean {
    return this.violations.length >= this.#limit;
  }

  observe(observation: Observation): void {
    foldObservation(this.hash, observation, this.tracers);
    this.#recent[this.#events % RECENT] = observation;
    this.count(observation.kind);
    const index = this.#events++;
    this.lastChanges.observe(observation, index + 1, this.#world?.nodes ?? []);
    this.#sink?.(observation, index, this.hash);
    if (this.isOver && index === this.violations[this.#limit - 1]!.event + MAX_OVERRUN) {
      throw new Error('a process must return to its event loop instead of stepping forever');
    }
    const watching = this.#watching.get(observation.kind);
    if (watching === undefined) return;
    for (const checker of watching) {
      this.#current = checker;
      const finding = checker.observe(observation, this.#world);
      if (finding !== undefined) this.report(checker.name, finding);
    }
  }

  /** Stops these checkers for the rest of the run. */
  dismiss(isDismissed: (checker: Checker) => boolean): void {
    const keep = (checkers: readonly Checker[]) => checkers.filter((one) => !isDismissed(one));
    this.checkers = keep(this.checkers);
    for (const [kind, checkers] of this.#watching) this.#watching.set(kind, keep(checkers));
  }

  /** Yields each checker, and credits it with what is judged until the next. */
  *eachChecker(): Generator<Checker, void> {
    for (this.#current of this.checkers) yield this.#current;
  }

  countJudged(): void {
    add(this.judged, this.#current.name, 1);
  }

  countExcused(allowance: Allowance): void {
    add(this.excused, allowance, 1);
  }

  report(checker: string, finding: Finding): void {
    const event = this.#events;
    this.violations.push({ ...finding, checker, atUs: this.#world.nowUs, event });
  }

  count(name: string, by: number = 1): void {
    add(this.counts, name, by);
  }

  mark(name: string, by: number = 1): void {
    add(this.marks, name, by);
  }

  recent(isWanted: (observation: Observation) => boolean, limit: number): readonly Observation[] {
    const found: Observation[] = [];
    const oldest = Math.max(0, this.#events - RECENT);
    for (let index = this.#events - 1; index >= oldest && found.length < limit; index--) {
      const observation = this.#recent[index % RECENT]!;
      if (isWanted(observation)) found.push(observation);
    }
    return found.reverse();
  }
}

export function add<Key>(counts: Map<Key, number>, key: Key, by: number): void {
  counts.set(key, (counts.get(key) ?? 0) + by);
}
