// An interactive run. Each user action becomes a decision in the plan, so the plan is the complete
// history, and a scenario file can hold it.
//
// A fault's duration is part of its decision, but is unknown until the user ends the fault. So a
// fault starts open-ended, and ending it rewrites the duration and replays the run up to now.
// Invariant: running the plan from the start gives the events that the user watched, in order.

import { assert } from '../../core/lib/assert.ts';
import { APPLICATION } from '../akamu/application.ts';
import type { Result } from '../check/verdict.ts';
import { SECOND } from '../lib/clock.ts';
import { type Decision, happens, type Plan, sorted } from '../plan/plan.ts';
import { Run, type Setup } from '../run.ts';
import { violated } from '../scenario/run.ts';
import { readScenario, writeScenario } from '../scenario/scenario.ts';
import { type Diagnosis, diagnose } from '../trace/diagnosis.ts';
import { failuresOf } from '../trace/failure.ts';
import { Requests } from '../trace/requests.ts';
import { workloadOf } from '../workloads.ts';
import { withLimits } from '../world/limits.ts';
import { Activity } from './activity.ts';

/** A decision without its time. */
export type Action = {
  [K in Decision['kind']]: Omit<Decision & { kind: K }, 'atUs'>;
}[Decision['kind']];

export interface Outcome {
  readonly result: Result;
  readonly failures: readonly Diagnosis[];
  /** A scenario file that expects this verdict and this trace hash. */
  readonly scenario: string;
}

interface Watched {
  readonly run: Run;
  readonly activity: Activity;
  readonly requests: Requests;
}

/** A second run, which is catching up with the one on display. */
interface Replay extends Watched {
  readonly plan: Plan;
  readonly isFinal: boolean;
}

const WHY = 'Recorded in the playground.';

export class Playground {
  /** Set by `finish`, once the replay is complete. */
  outcome: Outcome | undefined;
  readonly #setup: Setup;
  #plan: Plan;
  #live: Watched;
  #replay: Replay | undefined;

  constructor(plan: Plan, setup: Setup = workloadOf(plan)) {
    this.#setup = setup;
    this.#plan = canonical(plan);
    this.#live = this.#start(this.#plan);
  }

  get plan(): Plan {
    return this.#plan;
  }

  get run(): Run {
    return this.#live.run;
  }

  get activity(): Activity {
    return this.#live.activity;
  }

  get nowUs(): number {
    return this.run.world.nowUs;
  }

  /** The nodes at which the run has failed. */
  get faultyNodes(): readonly number[] {
    const { world, recorder } = this.run;
    return recorder.violations[0]?.nodes ?? (world.failure ? [world.failure.node] : []);
  }

  get isReplaying(): boolean {
    return this.#replay !== undefined;
  }

  /** The run has failed or used up its time, so only `finish` is left. */
  get isOver(): boolean {
    return !this.run.canContinue() || this.nowUs >= this.#lastUs;
  }

  /** Leaves room for an action to find a free microsecond before the safety phase ends. */
  get #lastUs(): number {
    return this.#plan.options.safetySecs * SECOND - SECOND / 10;
  }

  /** Advances virtual time, or else a replay in progress, by at most `maxSteps` queue entries. */
  advance(byUs: number, maxSteps: number = Number.POSITIVE_INFINITY): void {
    if (this.#replay !== undefined) this.#catchUp(this.#replay, maxSteps);
    else stepUntil(this.run, Math.min(this.nowUs + byUs, this.#lastUs), maxSteps);
  }

  /** Advances until a message is delivered or dropped, or something is logged. */
  step(): void {
    if (this.isReplaying) return;
    const { changes } = this.activity;
    withLimits(APPLICATION, this.#plan.options, () => {
      while (this.activity.changes === changes && this.run.step(this.#lastUs));
    });
  }

  /** Adds a decision to the plan and runs it now. */
  act(action: Action): void {
    if (this.isOver || this.isReplaying) return;
    const timed = { ...action, atUs: this.#freeInstant() } as Decision;
    const decision = canonical({ ...this.#plan, decisions: [timed] }).decisions[0]!;
    const plan = { ...this.#plan, decisions: sorted([...this.#plan.decisions, decision]) };
    if (decision.kind === 'restore') {
      // Its backup lies in the past, so only a replay can take it.
      this.#beginReplay(plan, false);
      return;
    }
    this.#plan = plan;
    this.run.schedule(decision);
    stepUntil(this.run, decision.atUs);
  }

  /** Ends these active partitions and crashes now. `advance` then performs the replay. */
  end(faults: readonly Decision[]): void {
    if (this.isOver || this.isReplaying) return;
    const endUs = this.#freeInstant();
    const decisions = this.#plan.decisions.map((one): Decision => {
      if (one.kind === 'partition' && faults.includes(one) && this.activity.partitions.has(one)) {
        return { ...one, forUs: endUs - one.atUs };
      }
      if (one.kind !== 'crash' || !faults.includes(one)) return one;
      // Downtime counts from the crash itself, which comes a little after its decision.
      const { decision, downSinceUs } = this.activity.crashes.get(one.node) ?? {};
      return decision === one && downSinceUs !== undefined
        ? { ...one, downUs: endUs - downSinceUs }
        : one;
    });
    this.#beginReplay({ ...this.#plan, decisions }, false);
  }

  /**
   * Ends the safety phase at the next full second, in a replay that `advance` performs. The run on
   * display is not affected, so the user can continue afterward.
   */
  finish(): void {
    if (this.isReplaying) return;
    this.outcome = undefined;
    stepUntil(this.run, this.nowUs);
    const options = { ...this.#plan.options, safetySecs: Math.floor(this.nowUs / SECOND) + 1 };
    const decisions = this.#plan.decisions.filter((one) => happens(one, options));
    this.#beginReplay({ ...this.#plan, options, decisions }, true);
  }

  /** Advances until nothing is queued for the next microsecond, and returns that time. */
  #freeInstant(): number {
    const { run } = this;
    while (run.world.queue.nextUs <= this.nowUs + 1 && run.canContinue()) {
      stepUntil(run, this.nowUs + 1);
    }
    return this.nowUs + 1;
  }

  #start(plan: Plan): Watched {
    const activity = new Activity(plan.options);
    const requests = new Requests(this.#setup.tracers ?? []);
    const setup: Setup = {
      ...this.#setup,
      traceSink: (seen, index, hash, world) => {
        activity.observe(seen);
        requests.sink(seen, index, hash, world);
        this.#setup.traceSink?.(seen, index, hash, world);
      },
    };
    const run = withLimits(APPLICATION, plan.options, () => new Run(plan, setup));
    run.world.network.onTravel = (message, arrivalUs) => {
      activity.travel(message, run.world.nowUs, arrivalUs);
    };
    return { run, activity, requests };
  }

  #beginReplay(plan: Plan, isFinal: boolean): void {
    this.#replay = { ...this.#start(plan), plan, isFinal };
  }

  #catchUp({ run, activity, requests, plan, isFinal }: Replay, maxSteps: number): void {
    if (!stepUntil(run, this.nowUs, maxSteps)) return;
    this.#replay = undefined;
    assert(
      run.recorder.events === this.run.recorder.events,
      'a replay must have as many events as the live run',
    );
    if (isFinal) {
      assert(
        run.recorder.hash.hex() === this.run.recorder.hash.hex(),
        'a replay must have the same trace hash as the live run',
      );
      this.outcome = outcomeOf(
        plan,
        withLimits(APPLICATION, plan.options, () => run.finish()),
        requests,
      );
      return;
    }
    this.#plan = plan;
    this.#live = { run, activity, requests };
    stepUntil(run, this.nowUs + 1);
  }
}

/** Returns false if it stopped early because of `maxSteps`. */
function stepUntil(run: Run, untilUs: number, maxSteps = Number.POSITIVE_INFINITY): boolean {
  return withLimits(APPLICATION, run.world.options, () => {
    for (let steps = 0; steps < maxSteps; steps++) if (!run.step(untilUs)) return true;
    return false;
  });
}

/** The plan as a scenario file yields it. The trace hash depends on a decision's key order. */
function canonical(plan: Plan): Plan {
  return readScenario(writePlan(plan), 'playground').plan;
}

export function writePlan(plan: Plan): string {
  return writeScenario({ why: WHY, plan, expectation: { kind: 'pass' }, shows: [] });
}

function outcomeOf(plan: Plan, result: Result, requests: Requests): Outcome {
  const [invariant] = violated(result);
  const scenario = writeScenario({
    why: WHY,
    plan,
    expectation: invariant === undefined ? { kind: 'pass' } : { kind: 'violates', invariant },
    shows: [],
    golden: { hash: result.traceHash },
  });
  const failures = failuresOf(result).map((failure) => diagnose(failure, requests));
  return { result, failures, scenario };
}
