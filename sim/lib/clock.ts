// A simulated machine's wall clock and monotonic clock, each with an offset and a drift that faults
// can change. Simulation time is in whole microseconds since the start of the run. The monotonic
// clock never goes backward, and the arithmetic is exact for centuries.

import type { Now } from '../../core/lib/time.ts';

export const MS = 1000;
export const SECOND = 1_000_000;
export const MINUTE: number = 60 * SECOND;
export const HOUR: number = 60 * MINUTE;

/** The correct wall-clock time at the start of a run, Unix ms. */
export const EPOCH_MS = 1_800_000_000_000;

/** How fast a clock runs, in parts per million. At -1,000,000 it is stopped. */
export type Ppm = number;

/** A clock's value at `atUs`, and its drift since then. */
interface Rate {
  atUs: number;
  valueUs: number;
  ppm: Ppm;
}

export class NodeClock {
  readonly #wall: Rate;
  readonly #mono: Rate;
  /** The rate before a suspension. */
  #monoPpm: Ppm = 0;

  constructor(setting: { readonly wallOffsetUs: number; readonly monoStartUs: number }) {
    this.#wall = { atUs: 0, valueUs: setting.wallOffsetUs, ppm: 0 };
    this.#mono = { atUs: 0, valueUs: setting.monoStartUs, ppm: 0 };
  }

  now(atUs: number): Now {
    return {
      wallMs: EPOCH_MS + Math.floor(valueAt(this.#wall, atUs) / MS),
      monoMs: Math.floor(valueAt(this.#mono, atUs) / MS),
    };
  }

  /** Steps the wall clock forward or backward. */
  jumpWall(atUs: number, byUs: number): void {
    settle(this.#wall, atUs);
    this.#wall.valueUs += byUs;
  }

  /** Steps the monotonic clock, forward only. */
  jumpMono(atUs: number, byUs: number): void {
    settle(this.#mono, atUs);
    this.#mono.valueUs += Math.max(0, byUs);
  }

  drift(atUs: number, wallPpm: Ppm, monoPpm: Ppm): void {
    settle(this.#wall, atUs);
    settle(this.#mono, atUs);
    this.#wall.ppm = wallPpm;
    this.#mono.ppm = monoPpm;
  }

  /** Stops the monotonic clock until `resume`, as suspending a machine does. */
  suspend(atUs: number): void {
    settle(this.#mono, atUs);
    this.#monoPpm = this.#mono.ppm;
    this.#mono.ppm = -SECOND;
  }

  resume(atUs: number): void {
    if (this.#mono.ppm !== -SECOND) return;
    settle(this.#mono, atUs);
    this.#mono.ppm = this.#monoPpm;
  }

  /** Corrects the wall clock and removes all drift. */
  heal(atUs: number): void {
    this.drift(atUs, 0, 0);
    this.#wall.valueUs = atUs;
  }

  /** The simulation time at which the monotonic clock reaches `monoMs`, at its current rate. */
  whenMono(atUs: number, monoMs: number): number {
    const missingUs = monoMs * MS - valueAt(this.#mono, atUs);
    if (missingUs <= 0) return atUs;
    const rate = SECOND + this.#mono.ppm;
    // If the clock is stopped, check again in a second.
    if (rate <= 0) return atUs + SECOND;
    const seconds = Math.floor(missingUs / rate);
    const rest = missingUs % rate;
    return atUs + seconds * SECOND + Math.ceil((rest * SECOND) / rate);
  }
}

function valueAt({ atUs, valueUs, ppm }: Rate, nowUs: number): number {
  const elapsedUs = nowUs - atUs;
  if (ppm === 0) return valueUs + elapsedUs;
  const seconds = Math.floor(elapsedUs / SECOND);
  const restUs = elapsedUs - seconds * SECOND;
  return valueUs + elapsedUs + seconds * ppm + Math.floor((restUs * ppm) / SECOND);
}

function settle(rate: Rate, atUs: number): void {
  rate.valueUs = valueAt(rate, atUs);
  rate.atUs = atUs;
}
