// Receives every observation of a run: counts it, folds it into the trace hash, passes it to the
// checkers that watch its kind, and keeps recent ones to explain violations. The hash covers all
// observations in order, regardless of which checkers or sinks are attached.

import type { Checker, CheckerFactory, Finding, Violation } from '../check/checker.ts';
import { isIdleStep } from '../check/idle-steps.ts';
import { RunningHash } from '../lib/hash.ts';
import type { Allowance } from '../world/allowances.ts';
import type { Observation, ObservationKind } from '../world/observation.ts';
import type { Unsettled } from '../world/wait.ts';
import type { WorldView } from '../world/world.ts';
import { foldObservation } from './hash.ts';
import { LastChanges } from './last-changes.ts';
import type { Tracer } from './tracer.ts';

/** Sees each observation with its number, from 0, after it was added to the hash. */
export type TraceSink = (
  observation: Observation,
  index: number,
  hash: RunningHash,
  world: WorldView,
) => void;

const RECENT = 4096;
/** A run stops at its first violation, because later ones are mostly its consequences. */
const MAX_VIOLATIONS = 1;
/** A run stops between two events of the queue. One that yields this many more is an endless loop. */
const MAX_OVERRUN = 100_000;

/** Checkers have many shapes. Calling them through one is much faster. */
interface Watcher {
  readonly checker: Checker;
  readonly observe: Checker['observe'];
  judged: number;
}

export class Recorder {
  readonly hash: RunningHash = new RunningHash();
  readonly counts: Map<string, number> = new Map();
  readonly marks: Map<string, number> = new Map();
  /** How many cases each allowance has excused. */
  readonly excused: Map<Allowance, number> = new Map();
  readonly violations: Violation[] = [];
  readonly checkers: readonly Checker[];
  readonly tracers: readonly Tracer[];
  readonly lastChanges: LastChanges;
  readonly #watchers: readonly Watcher[];
  readonly #watching = new Map<ObservationKind | 'idle step', Watcher[]>();
  readonly #sink: TraceSink | undefined;
  readonly #recent: Observation[] = [];
  #world!: WorldView;
  #events = 0;
  /** The checker that is being called. */
  #current!: Watcher;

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
    this.#watchers = this.checkers.map((checker) => ({
      checker,
      observe: checker.observe,
      judged: 0,
    }));
    for (const watcher of this.#watchers) {
      for (const kind of watcher.checker.watches)
        this.#watching.getOrInsert(kind, []).push(watcher);
    }
    const ofSteps = this.#watching.get('step') ?? [];
    const ofIdleSteps = ofSteps.filter(({ checker }) => !checker.skipsIdleSteps);
    this.#watching.set('idle step', ofIdleSteps);
  }

  /** Separate from the constructor, because the simulation is created after its recorder. */
  attach(world: WorldView): void {
    this.#world = world;
  }

  get events(): number {
    return this.#events;
  }

  /** How many cases each checker has judged, if any. */
  get judged(): ReadonlyMap<string, number> {
    const active = this.#watchers.filter(({ judged }) => judged > 0);
    return new Map(active.map(({ checker, judged }) => [checker.name, judged]));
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
    this.#sink?.(observation, index, this.hash, this.#world);
    if (this.isOver && index === this.violations[this.#limit - 1]!.event + MAX_OVERRUN) {
      throw new Error('a process must return to its event loop instead of stepping forever');
    }
    const watching = this.#watching.get(isIdleStep(observation) ? 'idle step' : observation.kind);
    if (watching === undefined) return;
    for (const watcher of watching) {
      const { checker, observe } = watcher;
      this.#current = watcher;
      if (this.isExcusedByForgery(checker)) {
        this.excuseFindings(() => [observe(observation, this.#world)]);
        continue;
      }
      const finding = observe(observation, this.#world);
      if (finding !== undefined) this.report(checker.name, finding);
    }
  }

  /** Whether a checker assumes honest peers, although a forged message has reached a node. */
  isExcusedByForgery(checker: Checker): boolean {
    return this.#world.ledger.hasForgery && checker.assumesHonestPeers === true;
  }

  /** Counts what such a checker finds. It may also throw on malformed data, which counts as one. */
  excuseFindings(check: () => readonly (Finding | Unsettled)[]): void {
    try {
      for (const finding of check()) if (finding !== undefined) this.countExcused('forged-data');
    } catch {
      this.countExcused('forged-data');
    }
  }

  /** Yields each checker, and credits it with what is judged until the next. */
  *eachChecker(): Generator<Checker, void> {
    for (this.#current of this.#watchers) yield this.#current.checker;
  }

  /** A case counts only if it could have failed the run. */
  countJudged(): void {
    if (!this.isExcusedByForgery(this.#current.checker)) this.#current.judged++;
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
