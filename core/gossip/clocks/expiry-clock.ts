// The clock for expiry and tombstone GC. Records removed by a wrong clock would be lost, so it uses
// the earliest wall time within a window of monotonic time, and then the minimum over all nodes
// (reported-clocks.ts).
// Invariant: a clock that is ahead for less than that window removes nothing early, and one correct
// clock keeps all other nodes from removing anything early.

import type { Now } from '../../lib/time.ts';

export class ExpiryClock {
  readonly #cautionMs: number;
  #samples: readonly Now[];

  constructor(cautionMs: number, start: Now) {
    this.#cautionMs = cautionMs;
    this.#samples = [start];
  }

  /** Takes a sample. Returns the earliest time in the window; undefined until one has passed. */
  read(now: Now): number | undefined {
    const sinceMonoMs = now.monoMs - this.#cautionMs;
    // One sample from before the window stays, or after a long pause `now` would be the only one.
    const oldest = this.#samples.findLastIndex(({ monoMs }) => monoMs <= sinceMonoMs);
    this.#samples = [...this.#samples.slice(Math.max(0, oldest)), now];
    if (oldest < 0) return undefined;
    return Math.min(...this.#samples.map(({ wallMs }) => wallMs));
  }
}
