// A wall clock that stands still, for tests of the exact moment at which something ends.
// Use it in a `fixSuite`, which restores the clocks, and set it before a node starts.

import { allowWarnings, CLOCK_MOVES } from '../../io/testing/warnings.ts';

export const MINUTE_MS = 60_000;
export const HOUR_MS = 3_600_000;
/** Later than the build, because a node refuses to start before that. */
export const START_MS: number = Date.UTC(2045, 0, 2);

let wallMs = START_MS;
/** Always the same function, because parts of a node keep a reference to `Date.now`. */
const stoppedClock = (): number => wallMs;

/** The monotonic clock keeps running, and skips ahead by as much. */
export function setClock(atMs: number): void {
  allowWarnings(CLOCK_MOVES);
  if (Date.now === stoppedClock && atMs > wallMs) {
    const [now, skippedMs] = [performance.now.bind(performance), atMs - wallMs];
    performance.now = () => now() + skippedMs;
  }
  wallMs = atMs;
  Date.now = stoppedClock;
}
