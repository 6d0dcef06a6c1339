// Runs a plan to its verdict. The safety phase executes the plan's decisions. Then all faults heal,
// and within a time limit every actor must finish and every checker must find the cluster settled.
// A permanent fault adds a phase between the two (outage.ts).
// The result depends only on the plan and the setup.

import { assert } from '../core/lib/assert.ts';
import type { CheckerFactory, Pending, Violation } from './check/checker.ts';
import type { Invariant } from './check/invariants.ts';
import type { DeadEnd, Result, Verdict } from './check/verdict.ts';
import { Faults } from './faults.ts';
import { SECOND } from './lib/clock.ts';
import { drawPermanentFault, Outage } from './outage.ts';
import { type Decision, type Fault, happens, type Plan, type Planner } from './plan/plan.ts';
import { Simulation } from './simulation.ts';
import { Recorder, type TraceSink } from './trace/recorder.ts';
import type { Tracer } from './trace/tracer.ts';
import { withLimits } from './world/limits.ts';
import type { Application, Build } from './world/machine.ts';
import type { Cryptography } from './world/types.ts';
import { waitOf } from './world/wait.ts';
import type { Actor, ActorFactory, WorldView } from './world/world.ts';

/** The application, actors, checkers and observers of a run. */
export interface Setup {
  readonly application: Application;
  readonly actors: readonly ActorFactory[];
  readonly checkers: readonly CheckerFactory[];
  /** Why the cluster cannot recover by design. Asked only if it has missed its deadline. */
  readonly deadEnd?: (world: WorldView) => DeadEnd | undefined;
  readonly tracers?: readonly Tracer[];
  readonly traceSink?: TraceSink;
  /** Supplies real cryptography for the `realCrypto` option. */
  readonly realCrypto?: () => Cryptography;
  /** Replaces parts of the build with mutants. */
  readonly build?: (correct: Build) => Build;
  /** Stops after this many events. */
  readonly maxEvents?: number;
  /** Stops after this many violations. */
  readonly maxViolations?: number;
  /** Stops once this returns true. The result then means nothing. */
  readonly isInterrupted?: () => boolean;
}

/** A setup, with the planners that generate its runs and the marks that a swarm of them must hit. */
export interface Workload extends Setup {
  readonly planners: readonly Planner[];
  readonly requiredMarks: readonly string[];
}

/** How often the liveness phase checks whether everything has settled. */
const CHECK_INTERVAL_US: number = SECOND / 2;
const FAULTS: ReadonlySet<Decision['kind']> = new Set<Fault['kind']>([
  'crash',
  'destroy',
  'pause',
  'clock',
  'disk',
  'restore',
  'empty',
  'damage',
  'clone',
  'protocol',
  'partition',
  'link',
  'message',
  'reload',
  'join',
  'return',
]);

export function run(plan: Plan, setup: Setup): Result {
  return withLimits(setup.application, plan.options, () => new Run(plan, setup).finish());
}

/**
 * A run whose safety phase can be advanced one queue entry at a time. Create, step and finish it
 * inside `withLimits`, or the plan's limits do not apply.
 */
export class Run {
  readonly world: Simulation;
  readonly recorder: Recorder;
  readonly #faults: Faults;
  readonly #maxEvents: number;
  readonly #isInterrupted: Setup['isInterrupted'];
  readonly #findDeadEnd: Setup['deadEnd'];
  #deadEnd: string | undefined;

  constructor(plan: Plan, setup: Setup) {
    const { options, seed } = plan;
    const { application } = setup;
    const recorder = new Recorder(
      setup.checkers,
      setup.traceSink,
      setup.maxViolations,
      setup.tracers,
    );
    const crypto = cryptoOf(plan, setup);
    const build = setup.build?.(application.build) ?? application.build;
    const world = new Simulation(seed, options, recorder, {
      crypto,
      build,
      application,
    });
    this.world = world;
    this.recorder = recorder;
    this.#faults = new Faults(world);
    this.#maxEvents = setup.maxEvents ?? Number.POSITIVE_INFINITY;
    this.#isInterrupted = setup.isInterrupted;
    this.#findDeadEnd = setup.deadEnd;
    world.begin(setup.actors.map((make) => make(world)));
    for (const decision of plan.decisions) {
      if (happens(decision, options)) this.schedule(decision);
    }
  }

  /** False after a crash of the core or an interruption, or at the limit on violations or events. */
  canContinue(): boolean {
    const { world, recorder } = this;
    if (this.#isInterrupted?.()) return false;
    return world.failure === undefined && !recorder.isOver && recorder.events < this.#maxEvents;
  }

  /**
   * Schedules a decision. Ties run in the order scheduled, so a decision added mid-run behaves like
   * a planned one only if nothing else is queued for its time yet.
   */
  schedule(decision: Decision): void {
    const { world } = this;
    if (decision.kind === 'restore') this.#faults.scheduleBackup(decision);
    const start = (timed: Decision): void =>
      scheduleDecision(world, this.#faults, world.actors, timed);
    if (!('when' in decision)) {
      start(decision);
      return;
    }
    const opens = world.application.windows[decision.when]?.opens;
    assert(opens !== undefined, 'the application must define the window that a decision waits for');
    world.schedule(decision.atUs, () => world.triggers.arm({ decision, opens, fire: start }));
  }

  /** Runs the next queue entry of the safety phase. Returns false if none is due by `untilUs`. */
  step(untilUs: number = Number.POSITIVE_INFINITY): boolean {
    const { queue, options } = this.world;
    return this.canContinue() && queue.runNext(Math.min(untilUs, options.safetySecs * SECOND));
  }

  /** Runs the rest of the safety phase, then the liveness phase and the final checks. */
  finish(): Result {
    const { world, recorder } = this;
    while (this.step());
    if (this.canContinue()) this.#surviveOutage();
    if (this.canContinue()) this.#recover();
    if (this.canContinue()) conclude(world, recorder);
    world.enter('end');
    return { ...resultOf(world, recorder), deadEnd: this.#deadEnd };
  }

  #surviveOutage(): void {
    const { world } = this;
    const fault = drawPermanentFault(world);
    if (fault === undefined) return;
    world.enter('outage');
    this.#faults.heal();
    this.#faults.impose(fault);
    const outage = new Outage(world, fault, world.actors);
    world.onObservation = (seen) => outage.observe(seen);
    this.#runUntil(outage.lastVisitUs);
    const isOverdue = (): boolean => !outage.overdue().next().done;
    const isServed = this.#settle(() => outage.unserved(), isOverdue);
    world.onObservation = undefined;
    if (isServed) return;
    const pending = isOverdue() ? outage.overdue() : outage.unserved();
    const period = `${Math.round((world.nowUs - fault.atUs) / SECOND)} s of a permanent fault`;
    this.#report('nodes serve clients despite a permanent fault', period, pending);
  }

  #recover(): void {
    const { world, recorder } = this;
    world.enter('liveness');
    this.#faults.heal();
    for (const actor of world.actors) actor.heal();
    if (this.#settle(() => unsettled(world, world.actors, recorder))) return;
    const deadEnd = this.#findDeadEnd?.(world);
    this.#deadEnd = deadEnd?.reason;
    if (deadEnd?.blocks === 'everything') return;
    const pending = () => unsettled(world, deadEnd ? [] : world.actors, recorder);
    // Blocked actors keep retrying, so wait for a moment between their requests.
    if (deadEnd && this.#settle(pending)) return;
    this.#report(
      'the cluster recovers after the faults end',
      `${world.options.livenessSecs} s without faults`,
      pending(),
    );
  }

  /** Runs until nothing is pending. Returns false if `livenessSecs` or an earlier deadline passes. */
  #settle(pending: () => Generator<Pending, void>, isOverdue?: () => boolean): boolean {
    const { world, recorder } = this;
    const boundUs = world.nowUs + world.options.livenessSecs * SECOND;
    let events = 0;
    for (let checkUs = world.nowUs + CHECK_INTERVAL_US; ; checkUs += CHECK_INTERVAL_US) {
      if (!this.#runUntil(Math.min(checkUs, boundUs))) return true;
      if (checkUs >= boundUs) return false;
      if (recorder.events === events) continue;
      if (pending().next().done) return true;
      if (isOverdue?.()) return false;
      events = recorder.events;
    }
  }

  #report(invariant: Invariant, period: string, pending: Iterable<Pending>): void {
    const { recorder } = this;
    for (const wait of pending) {
      const found = recorder.lastChanges.explain(wait);
      const explanation = [...found.explanation, `after ${period}: ${wait.reason}`];
      const finding = { ...found, invariant, nodes: [], explanation };
      recorder.report(`liveness: ${wait.who}`, { ...finding, difference: wait.difference?.() });
    }
  }

  /** Returns whether the run can continue. */
  #runUntil(atUs: number): boolean {
    while (this.canContinue() && this.world.queue.runNext(atUs));
    return this.canContinue();
  }
}

function cryptoOf({ options }: Plan, { application, realCrypto }: Setup): Cryptography {
  if (options.realCrypto === 0) return application.crypto();
  assert(realCrypto !== undefined, 'the setup must supply real cryptography');
  return realCrypto();
}

/** Schedules a decision as a fault, or with the actor that handles its kind. */
function scheduleDecision(
  world: Simulation,
  faults: Faults,
  actors: readonly Actor[],
  decision: Decision,
): void {
  if (FAULTS.has(decision.kind)) {
    faults.schedule(decision as Fault);
    return;
  }
  const actor = actors.find(({ performs }) => performs.includes(decision.kind));
  if (actor !== undefined) world.schedule(decision.atUs, () => actor.perform(decision));
}

/** Yields each node, actor or checker that has not settled, with the reason. */
function* unsettled(
  world: Simulation,
  actors: readonly Actor[],
  recorder: Recorder,
): Generator<Pending, void> {
  for (const machine of world.cluster) {
    if (machine.isReady) continue;
    yield { who: 'nodes', reason: `n${machine.index} is not ready` };
  }
  for (const actor of actors) {
    const wait = waitOf(actor.unfinished());
    if (wait !== undefined) yield { ...wait, who: actor.name };
  }
  for (const checker of recorder.eachChecker()) {
    // The run does not wait for such a checker. `conclude` counts it if it is still unsettled.
    if (recorder.isExcusedByForgery(checker)) continue;
    const wait = waitOf(checker.unsettled?.(world));
    if (wait !== undefined) yield { ...wait, who: checker.name };
  }
}

function conclude(world: Simulation, recorder: Recorder): void {
  for (const checker of recorder.eachChecker()) {
    if (recorder.isExcusedByForgery(checker)) {
      recorder.excuseFindings(() => [
        checker.unsettled?.(world),
        ...(checker.atEnd?.(world) ?? []),
      ]);
      continue;
    }
    for (const finding of checker.atEnd?.(world) ?? [])
      recorder.report(checker.name, { ...finding, isFinal: true });
    for (const [name, count] of checker.marks?.() ?? []) recorder.mark(name, count);
  }
}

function resultOf(world: Simulation, recorder: Recorder): Result {
  const { violations, hash, events } = recorder;
  return {
    verdict: verdictOf(world, violations),
    violations,
    traceHash: hash.hex(),
    events,
    counts: sortedObject(recorder.counts),
    marks: sortedObject(recorder.marks),
    judged: sortedObject(recorder.judged),
    excused: sortedObject(recorder.excused),
    figures: sortedObject(
      new Map(recorder.checkers.flatMap((checker) => [...(checker.figures?.() ?? [])])),
    ),
    virtualUs: world.nowUs,
    messageFaults: world.network.drawnFaults,
    crash: world.failure?.site,
    ...(world.failure !== undefined && { failure: failureText(world.failure) }),
  };
}

function verdictOf(world: Simulation, violations: readonly Violation[]): Verdict {
  if (world.failure !== undefined) return 'crash';
  if (violations.length === 0) return 'pass';
  return violations.every(({ checker }) => checker.startsWith('liveness')) ? 'liveness' : 'safety';
}

function failureText({ node, occasion, error }: NonNullable<Simulation['failure']>): string {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return `n${node} threw at ${occasion}: ${text}`;
}

function sortedObject(map: ReadonlyMap<string, number>): { readonly [name: string]: number } {
  return Object.fromEntries([...map].sort(([a], [b]) => (a < b ? -1 : 1)));
}
