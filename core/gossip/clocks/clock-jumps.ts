// Notices when the wall clock jumps against the monotonic clock, and remembers by how much until
// the clock has run steadily for an hour. A suspended machine looks the same when it resumes. That
// peers have overruled the clock is remembered likewise, because the jump may have gone unseen.
// Invariant: a jump and its correction cancel out. Downtime counts as elapsed, but not as steady.

import { isJsonObject, parseJson } from '../../lib/json.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { Now } from '../../lib/time.ts';

/** A doubt, and the wall time at which it was stored. */
interface StoredDoubt {
  readonly netMs: number;
  readonly isOverruled: boolean;
  readonly wallMs: number;
}

export class ClockJumps {
  #stored: StoredDoubt | undefined;
  #offsetMs: number | undefined;
  #netMs: number;
  #isOverruled: boolean;
  #steadySinceMonoMs = 0;

  /** `stored`: the last text that an earlier process got from `takeChange`. */
  constructor(stored?: string) {
    this.#stored = readDoubt(stored);
    this.#netMs = this.#stored?.netMs ?? 0;
    this.#isOverruled = this.#stored?.isOverruled ?? false;
  }

  /** The sum of the jumps since the clock was last steady. Positive is ahead. */
  get netMs(): number {
    return this.#netMs;
  }

  get isInDoubt(): boolean {
    return this.#isOverruled || isLargeGap(this.#netMs);
  }

  /** Returns how far the clock has jumped since the last reading, if it has. */
  observe({ wallMs, monoMs }: Now): number | undefined {
    const offsetMs = wallMs - monoMs;
    if (this.#offsetMs === undefined) this.#steadySinceMonoMs = monoMs;
    // Of the jumps between two processes, only one that goes back can be told from downtime.
    const jumpMs =
      this.#offsetMs === undefined
        ? Math.min(0, wallMs - (this.#stored?.wallMs ?? wallMs))
        : offsetMs - this.#offsetMs;
    this.#offsetMs = offsetMs;
    if (monoMs - this.#steadySinceMonoMs >= LIMITS.clockMemoryMs) this.forget();
    if (Math.abs(jumpMs) < LIMITS.clockJumpMs) return undefined;
    // A small jump does not prolong a wait, or a machine that is often paused would wait forever.
    if (isLargeGap(jumpMs) || !this.isInDoubt) this.#steadySinceMonoMs = monoMs;
    this.#netMs += jumpMs;
    return jumpMs;
  }

  /** The node has stopped serving because of its peers' clocks. */
  overrule(monoMs: number): void {
    this.#isOverruled = true;
    this.#steadySinceMonoMs = monoMs;
  }

  forget(): void {
    this.#netMs = 0;
    this.#isOverruled = false;
  }

  /**
   * The text to store for the next process, or null to delete it; undefined if the stored one will
   * do. Its time is kept recent, because that process measures a correction from it.
   */
  takeChange(wallMs: number): string | null | undefined {
    const before = this.#stored;
    if (!this.isInDoubt) {
      this.#stored = undefined;
      return before && null;
    }
    const isSame = before?.netMs === this.#netMs && before.isOverruled === this.#isOverruled;
    if (isSame && wallMs - before.wallMs < LIMITS.clockJumpMs) return undefined;
    this.#stored = { netMs: this.#netMs, isOverruled: this.#isOverruled, wallMs };
    return JSON.stringify(this.#stored);
  }
}

export function isLargeGap(ms: number): boolean {
  return Math.abs(ms) > LIMITS.clockGapMs;
}

function readDoubt(text: string | undefined): StoredDoubt | undefined {
  const json = text === undefined ? undefined : parseJson(text);
  if (!isJsonObject(json)) return undefined;
  const { netMs, isOverruled, wallMs } = json;
  if (typeof netMs !== 'number' || typeof wallMs !== 'number') return undefined;
  return { netMs, isOverruled: isOverruled === true, wallMs };
}
