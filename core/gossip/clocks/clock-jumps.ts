// Notices when the wall clock jumps against the monotonic clock, and remembers by how much until
// the clock has been steady for an hour. A suspended machine looks the same when it resumes.
// Invariant: a jump and its correction cancel out. The first reading is never a jump, so downtime
// counts as elapsed.

import { LIMITS } from '../../lib/limits.ts';
import type { Now } from '../../lib/time.ts';

export class ClockJumps {
  #offsetMs: number | undefined;
  #netMs = 0;
  #steadySinceMonoMs = 0;

  /** The sum of the jumps since the clock was last steady. Positive is ahead. */
  get netMs(): number {
    return this.#netMs;
  }

  /** Returns how far the clock has jumped since the last reading, if it has. */
  observe({ wallMs, monoMs }: Now): number | undefined {
    const offsetMs = wallMs - monoMs;
    const jumpMs = offsetMs - (this.#offsetMs ?? offsetMs);
    this.#offsetMs = offsetMs;
    if (monoMs - this.#steadySinceMonoMs >= LIMITS.clockMemoryMs) this.#netMs = 0;
    if (Math.abs(jumpMs) < LIMITS.clockJumpMs) return undefined;
    // A small jump does not prolong a wait, or a machine that is often paused would wait forever.
    if (isLargeGap(jumpMs) || !isLargeGap(this.#netMs)) this.#steadySinceMonoMs = monoMs;
    this.#netMs += jumpMs;
    return jumpMs;
  }
}

export function isLargeGap(ms: number): boolean {
  return Math.abs(ms) > LIMITS.clockGapMs;
}
