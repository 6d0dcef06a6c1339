// The single timer of a process. It follows the machine's monotonic clock, which may be adjusted.
// Invariant: it fires once each time it is set, and never early by that clock.

import type { NodeClock } from '../lib/clock.ts';
import type { Queue, Timer } from '../lib/queue.ts';

export class Alarm {
  readonly #queue: Queue;
  readonly #clock: NodeClock;
  /** Runs the timer's action now, or when the paused process resumes. */
  readonly #whenAwake: (action: () => void) => void;
  readonly #ring: () => void;
  #monoMs = Number.POSITIVE_INFINITY;
  #timer: Timer | undefined;

  constructor(
    queue: Queue,
    clock: NodeClock,
    whenAwake: (action: () => void) => void,
    ring: () => void,
  ) {
    this.#queue = queue;
    this.#clock = clock;
    this.#whenAwake = whenAwake;
    this.#ring = ring;
  }

  /** Replaces the previous deadline. */
  set(monoMs: number): void {
    this.#monoMs = monoMs;
    this.plan();
  }

  /** Reschedules the timer, for example after the clock was adjusted. */
  plan(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#monoMs === Number.POSITIVE_INFINITY) return;
    const atUs = this.#clock.whenMono(this.#queue.nowUs, this.#monoMs);
    this.#timer = this.#queue.add(atUs, () => this.#whenAwake(() => this.#due()));
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#monoMs = Number.POSITIVE_INFINITY;
  }

  #due(): void {
    if (this.#clock.now(this.#queue.nowUs).monoMs < this.#monoMs) {
      this.plan();
      return;
    }
    this.#monoMs = Number.POSITIVE_INFINITY;
    this.#ring();
  }
}
