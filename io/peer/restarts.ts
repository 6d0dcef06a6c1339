// When each member last started, and last announced a shutdown, as its sync requests show.
// Invariant: this only delays findings. It comes from headers, which are not authenticated, so
// nothing that affects clients or data may depend on it.

/** What the headers of a sync request say about the process that sent it. */
export interface PeerProcess {
  readonly boot: string | undefined;
  readonly isStopping: boolean;
}

export interface Restart {
  /** Since the first request of the member's current process, or else since this node's start. */
  readonly sinceStartMs: number;
  /** Since it last announced a shutdown. Infinite if it never has. */
  readonly sinceStopMs: number;
}

interface Times {
  readonly boot?: string | undefined;
  readonly startMonoMs: number;
  readonly stopMonoMs: number;
}

export class Restarts {
  readonly #monoMs: () => number;
  readonly #initial: Times;
  readonly #times = new Map<string, Times>();

  constructor(monoMs: () => number = () => performance.now()) {
    this.#monoMs = monoMs;
    this.#initial = { startMonoMs: monoMs(), stopMonoMs: Number.NEGATIVE_INFINITY };
  }

  of(peer: string): Restart {
    const { startMonoMs, stopMonoMs } = this.#times.get(peer) ?? this.#initial;
    const monoMs = this.#monoMs();
    return { sinceStartMs: monoMs - startMonoMs, sinceStopMs: monoMs - stopMonoMs };
  }

  /** Notes an authenticated request from a member. */
  called(peer: string, { boot, isStopping }: PeerProcess): void {
    const before = this.#times.get(peer) ?? this.#initial;
    const monoMs = this.#monoMs();
    this.#times.set(peer, {
      boot,
      startMonoMs: boot === before.boot ? before.startMonoMs : monoMs,
      stopMonoMs: isStopping ? monoMs : before.stopMonoMs,
    });
  }

  /** Forgets peers that are not in `members`. */
  keep(members: ReadonlySet<string>): void {
    for (const peer of this.#times.keys()) if (!members.has(peer)) this.#times.delete(peer);
  }
}
