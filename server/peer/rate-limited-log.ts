// Lines of a log held to a pace: whoever can connect can bring them about, and must neither fill the disk
// with them nor hide others among them.
// Invariant: everything is counted; lines of one subject come no faster than the pace, and each is told how
// many there were since the one before.

export interface Pace {
  /** Lines of one subject that may come at once, and how long until one more may. */
  readonly burst: number;
  readonly pauseMs: number;
  /** The pause is twice as long after each line, up to this; absent: it stays as it is. */
  readonly longestMs?: number;
  /** Subjects told apart. Beyond them one is counted for all the others. */
  readonly subjects: number;
}

/** Writes the line about as many as there were. */
type Write = (count: number) => void;

interface Tally {
  /** Lines that may come now, and since when the next one is waited for. */
  readonly left: number;
  readonly sinceMs: number;
  readonly pauseMs: number;
  /** Since the last line. */
  readonly count: number;
  readonly write: Write;
}

export class Paced {
  readonly #pace: Pace;
  readonly #nowMs: () => number;
  readonly #tallies = new Map<string, Tally>();
  /** When room is made again for other subjects. */
  #roomMs = Number.NEGATIVE_INFINITY;

  /** `nowMs`: a monotonic clock. */
  constructor(pace: Pace, nowMs: () => number) {
    this.#pace = pace;
    this.#nowMs = nowMs;
  }

  get isIdle(): boolean {
    return this.#tallies.size === 0;
  }

  /** Counts one; true when its line is written now. */
  add(wanted: string, write: Write): boolean {
    const { burst } = this.#pace;
    const isKnown = this.#tallies.has(wanted) || this.#hasRoom();
    const subject = isKnown ? wanted : '';
    const sinceMs = this.#nowMs();
    const before = this.#tallies.get(subject) ?? { left: burst, sinceMs, pauseMs: 0, count: 0 };
    return this.#tell(subject, { ...before, count: before.count + 1, write });
  }

  /** Writes what was counted and is due, and forgets what is over. */
  tell(): void {
    const { burst, pauseMs, longestMs = pauseMs } = this.#pace;
    for (const [subject, tally] of this.#tallies) {
      if (tally.count > 0) this.#tell(subject, tally);
      else if (this.#nowMs() >= tally.sinceMs + burst * tally.pauseMs + longestMs) {
        this.#tallies.delete(subject);
      }
    }
  }

  /** Writes all that was counted. */
  close(): void {
    for (const { count, write } of this.#tallies.values()) if (count > 0) write(count);
    this.#tallies.clear();
  }

  #hasRoom(): boolean {
    const { subjects, pauseMs } = this.#pace;
    const nowMs = this.#nowMs();
    if (this.#tallies.size >= subjects && nowMs >= this.#roomMs) {
      this.#roomMs = nowMs + pauseMs;
      this.tell();
    }
    return this.#tallies.size < subjects;
  }

  #tell(subject: string, tally: Tally): boolean {
    const { left, sinceMs } = this.#refilled(tally);
    const isDue = left > 0;
    if (isDue) tally.write(tally.count);
    const { pauseMs, longestMs = pauseMs } = this.#pace;
    const next = Math.max(pauseMs, Math.min(2 * tally.pauseMs, longestMs));
    const told = isDue && { left: left - 1, count: 0, pauseMs: next };
    this.#tallies.set(subject, { ...tally, left, sinceMs, ...told });
    return isDue;
  }

  #refilled({ left, sinceMs, pauseMs }: Tally): Pick<Tally, 'left' | 'sinceMs'> {
    const { burst } = this.#pace;
    const nowMs = this.#nowMs();
    const more = left === burst ? 0 : Math.floor((nowMs - sinceMs) / pauseMs);
    // While nothing is waited for, no time counts.
    if (left + more >= burst) return { left: burst, sinceMs: nowMs };
    return { left: left + more, sinceMs: sinceMs + more * pauseMs };
  }
}
