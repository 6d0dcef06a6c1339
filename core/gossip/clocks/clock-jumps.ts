// Notices when the wall clock jumps against the monotonic clock, and remembers by how much until
// the clock has run steadily for an hour. A suspended machine looks the same when it resumes.
// Invariant: a jump and its correction cancel out. Downtime counts as elapsed, but not as steady.

import { isJsonObject, parseJson } from '../../lib/json.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { Now } from '../../lib/time.ts';

/** A large jump, and the wall time at which it was stored. */
interface StoredJump {
  readonly netMs: number;
  readonly wallMs: number;
}

export class ClockJumps {
  readonly #inherited: StoredJump | undefined;
  #offsetMs: number | undefined;
  #netMs: number;
  #storedNetMs: number;
  #steadySinceMonoMs = 0;

  /** `stored`: the last text that an earlier process got from `takeChange`. */
  constructor(stored?: string) {
    this.#inherited = readJump(stored);
    this.#netMs = this.#inherited?.netMs ?? 0;
    this.#storedNetMs = this.#netMs;
  }

  /** The sum of the jumps since the clock was last steady. Positive is ahead. */
  get netMs(): number {
    return this.#netMs;
  }

  /** Returns how far the clock has jumped since the last reading, if it has. */
  observe({ wallMs, monoMs }: Now): number | undefined {
    const offsetMs = wallMs - monoMs;
    if (this.#offsetMs === undefined) this.#steadySinceMonoMs = monoMs;
    // Of the jumps between two processes, only one that goes back can be told from downtime.
    const jumpMs =
      this.#offsetMs === undefined
        ? Math.min(0, wallMs - (this.#inherited?.wallMs ?? wallMs))
        : offsetMs - this.#offsetMs;
    this.#offsetMs = offsetMs;
    if (monoMs - this.#steadySinceMonoMs >= LIMITS.clockMemoryMs) this.forget();
    if (Math.abs(jumpMs) < LIMITS.clockJumpMs) return undefined;
    // A small jump does not prolong a wait, or a machine that is often paused would wait forever.
    if (isLargeGap(jumpMs) || !isLargeGap(this.#netMs)) this.#steadySinceMonoMs = monoMs;
    this.#netMs += jumpMs;
    return jumpMs;
  }

  forget(): void {
    this.#netMs = 0;
  }

  /** The text to store for the next process, or null to delete it. Undefined if it is unchanged. */
  takeChange(wallMs: number): string | null | undefined {
    const netMs = isLargeGap(this.#netMs) ? this.#netMs : 0;
    if (netMs === this.#storedNetMs) return undefined;
    this.#storedNetMs = netMs;
    return netMs === 0 ? null : JSON.stringify({ netMs, wallMs } satisfies StoredJump);
  }
}

export function isLargeGap(ms: number): boolean {
  return Math.abs(ms) > LIMITS.clockGapMs;
}

function readJump(text: string | undefined): StoredJump | undefined {
  const json = text === undefined ? undefined : parseJson(text);
  if (!isJsonObject(json)) return undefined;
  const { netMs, wallMs } = json;
  return typeof netMs === 'number' && typeof wallMs === 'number' ? { netMs, wallMs } : undefined;
}
