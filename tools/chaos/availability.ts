// Judges whether clients are served during a fault: every flow that starts in a window must succeed.
// Invariant: a window in which too few flows ran is a violation, so it never passes untested.

import { setTimeout as sleep } from 'node:timers/promises';
import { holdsWithin } from '../rig/until.ts';
import type { FlowObserver, FlowOutcome } from './client.ts';

/** `none`: a 503 or a broken connection fails the flow, as it does for most real clients. */
export type Retries = 'none' | 'allowed';

export interface Limits {
  /** A window stays open until this many flows have started in it. */
  readonly minFlows: number;
  /** How long to wait for these flows. It only catches a hang. */
  readonly timeoutMs: number;
  /** The pause before each flow, in a window and in a grace period. It keeps long faults cheap. */
  readonly windowPauseMs: number;
  readonly gracePauseMs: number;
}

interface Window {
  started: number;
  readonly outcomes: FlowOutcome[];
}

const LIMITS: Limits = { minFlows: 40, timeoutMs: 60_000, windowPauseMs: 200, gracePauseMs: 1_000 };
/** The pause before each flow at other times, once the clients are throttled. */
const THROTTLE_MS = 400;
const BURST_FLOWS = 16;

export class Availability implements FlowObserver {
  readonly #violations: string[];
  readonly #limits: Limits;
  #window: Window | undefined;
  #pauseMs = 0;
  #throttleMs = 0;
  #burstFlowsLeft = 0;

  constructor(violations: string[], limits: Limits = LIMITS) {
    this.#violations = violations;
    this.#limits = limits;
  }

  async beginFlow(): Promise<(outcome: FlowOutcome) => void> {
    const pauseMs = this.#pauseMs || this.#throttleMs;
    if (this.#burstFlowsLeft > 0) this.#burstFlowsLeft--;
    else if (pauseMs > 0) await sleep(pauseMs);
    const window = this.#window;
    if (window !== undefined) window.started++;
    return (outcome) => window?.outcomes.push(outcome);
  }

  /** From now on, clients run at full speed only in bursts. */
  throttle(): void {
    this.#throttleMs = THROTTLE_MS;
  }

  /** Starts a burst of flows without pauses, and returns in the middle of it. */
  async burst(): Promise<void> {
    this.#burstFlowsLeft = BURST_FLOWS;
    await this.#until(() => this.#burstFlowsLeft <= BURST_FLOWS / 2);
  }

  /** Waits while the cluster adapts to a fault. Flows that start meanwhile are not judged here. */
  async gracePeriod(ms: number): Promise<void> {
    this.#pauseMs = this.#limits.gracePauseMs;
    await sleep(ms);
    this.#pauseMs = 0;
  }

  /** Judges the flows that start while `action` runs, waits for their end, and returns a summary. */
  async require(retries: Retries, action: () => Promise<unknown>): Promise<string> {
    const { minFlows, windowPauseMs } = this.#limits;
    const window: Window = { started: 0, outcomes: [] };
    [this.#window, this.#pauseMs] = [window, windowPauseMs];
    try {
      await action();
      await this.#until(() => window.started >= minFlows);
    } finally {
      [this.#window, this.#pauseMs] = [undefined, 0];
    }
    const { started, outcomes } = window;
    await this.#until(() => outcomes.length === started);
    const failures = outcomes.flatMap(({ error, outage }) => {
      return error ?? (retries === 'none' ? outage : undefined) ?? [];
    });
    this.#violations.push(...failures.map((why) => `a flow that had to succeed failed: ${why}`));
    if (started < minFlows) this.#violations.push(`only ${started} of ${minFlows} flows started`);
    if (outcomes.length < started) {
      this.#violations.push(`${started - outcomes.length} flows that had to succeed never ended`);
    }
    return `${outcomes.length - failures.length} of ${started} flows succeeded`;
  }

  async #until(isDone: () => boolean): Promise<void> {
    await holdsWithin(this.#limits.timeoutMs, isDone);
  }
}
