// Tracks the latest time that any node's wall clock has been past for a whole `sweepCautionMs`. A
// node whose clock is ahead for that long, and that hears no peer with a better one, sweeps early by
// design. The ledger therefore judges sweeps by this time if it is later than true time.

import type { Now } from '../../core/lib/time.ts';
import type { Observation } from '../world/observation.ts';

export class SustainedClocks {
  /** Unix ms. */
  latestMs = 0;
  readonly #cautionMs: number;
  /** By node, the clock readings of its process that are not yet `cautionMs` old, oldest first. */
  readonly #readings: Now[][] = [];

  constructor(cautionMs: number) {
    this.#cautionMs = cautionMs;
  }

  observe(seen: Observation): void {
    if (seen.kind !== 'step') return;
    const { node, now, input } = seen;
    if (input.kind === 'boot') this.#readings[node] = [];
    else if (input.kind !== 'tick') return;
    const readings = (this.#readings[node] ??= []);
    readings.push(now);
    while (readings[0]!.monoMs + this.#cautionMs <= now.monoMs) {
      this.latestMs = Math.max(this.latestMs, readings.shift()!.wallMs);
    }
  }
}
