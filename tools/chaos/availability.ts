// Judges whether clients are served during a fault: every flow that starts in a window must succeed.
// Invariant: a window in which too few flows ran is a violation, so it never passes untested.

import { setTimeout as sleep } from 'node:timers/promises';
import { withContext } from '../rig/failures.ts';
import type { Outage } from '../rig/session.ts';
import { holdsWithin } from '../rig/until.ts';
import { TransientError } from '../rig/verdict.ts';
import type { FlowObserver, FlowOutcome } from './client.ts';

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
  readonly allowed: readonly Outage[];
  readonly detail: string;
  started: number;
  ended: number;
  failed: number;
  retried: number;
}

const LIMITS: Limits = { minFlows: 40, timeoutMs: 60_000, windowPauseMs: 200, gracePauseMs: 1_000 };
/** The pause before each flow at other times, once the clients are throttled. */
const THROTTLE_MS = 400;
const BURST_FLOWS = 16;

export class Availability implements FlowObserver {
  readonly #violations: Error[];
  readonly #limits: Limits;
  #window: Window | undefined;
  #pauseMs = 0;
  #throttleMs = 0;
  #burstFlowsLeft = 0;

  constructor(violations: Error[], limits: Limits = LIMITS) {
    this.#violations = violations;
    this.#limits = limits;
  }

  async beginFlow(): Promise<(outcome: FlowOutcome) => void> {
    const pauseMs = this.#pauseMs || this.#throttleMs;
    if (this.#burstFlowsLeft > 0) this.#burstFlowsLeft--;
    else if (pauseMs > 0) await sleep(pauseMs);
    const window = this.#window;
    if (window === undefined) return () => {};
    window.started++;
    return (outcome) => this.#judge(window, outcome);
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

  /**
   * Judges the flows that start while `action` runs, waits for their end, and returns a summary.
   * A flow may retry after the `allowed` outages. Any other fails it, as it would most real clients.
   * So does an outage whose response does not contain `detail`.
   */
  async require(
    allowed: readonly Outage[],
    action: () => Promise<unknown>,
    detail = '',
  ): Promise<string> {
    const { minFlows, windowPauseMs } = this.#limits;
    const window: Window = { allowed, detail, started: 0, ended: 0, failed: 0, retried: 0 };
    [this.#window, this.#pauseMs] = [window, windowPauseMs];
    try {
      await action();
      await this.#until(() => window.started >= minFlows);
    } finally {
      [this.#window, this.#pauseMs] = [undefined, 0];
    }
    await this.#until(() => window.ended === window.started);
    const { started, ended, failed, retried } = window;
    if (started < minFlows) {
      this.#violations.push(new TransientError(`only ${started} of ${minFlows} flows started`));
    }
    if (ended < started) {
      this.#violations.push(new Error(`${started - ended} flows that had to succeed never ended`));
    }
    return `${ended - failed} of ${started} flows succeeded, ${retried} of them after an outage`;
  }

  /** Records a failure at once, because the window's action may throw before it ends. */
  #judge(window: Window, { error, outages }: FlowOutcome): void {
    window.ended++;
    const forbidden = outages.find(([kind, response]) => {
      return !window.allowed.includes(kind) || !response.includes(window.detail);
    });
    const failure = error ?? (forbidden && new TransientError(forbidden[1]));
    if (failure === undefined) {
      if (outages.length > 0) window.retried++;
      return;
    }
    window.failed++;
    this.#violations.push(withContext('a flow that had to succeed failed', failure));
  }

  async #until(isDone: () => boolean): Promise<void> {
    await holdsWithin(this.#limits.timeoutMs, isDone);
  }
}
