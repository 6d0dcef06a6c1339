// The clock that removing goes by. What was removed by a wrong clock would be lost, so the moment
// taken is the earliest that the wall clock has shown for some time of monotonic running, and that
// all nodes agree on.
// Invariant: a clock that is ahead for less than the caution removes nothing that a right one
// keeps, and one clock that is right keeps all others from removing what it keeps.

import type { Now } from '../lib/time.ts';

export class ExpiryClock {
  readonly #cautionMs: number;
  readonly #startMonoMs: number;
  #samples: readonly Now[] = [];

  constructor(cautionMs: number, startMonoMs: number) {
    this.#cautionMs = cautionMs;
    this.#startMonoMs = startMonoMs;
  }

  /** Takes a reading. Returns the moment to go by, or undefined while it is too early to tell. */
  read(now: Now): number | undefined {
    const sinceMonoMs = now.monoMs - this.#cautionMs;
    this.#samples = [...this.#samples.filter(({ monoMs }) => monoMs >= sinceMonoMs), now];
    if (this.#startMonoMs > sinceMonoMs) return undefined;
    return Math.min(...this.#samples.map(({ wallMs }) => wallMs));
  }
}

/** What a peer has said of its own clock. */
interface Vote {
  readonly clockMs: number;
  readonly monoMs: number;
}

/** What the clocks of the cluster have in common: nothing goes before all say that its time is over. */
export class ClockVotes {
  readonly #patienceMs: number;
  readonly #votes = new Map<string, Vote>();
  #startMonoMs: number | undefined;

  /** `patienceMs`: a peer that has been silent for this long is not waited for. */
  constructor(patienceMs: number) {
    this.#patienceMs = patienceMs;
  }

  /** A peer has said what its clock has shown for some time, Unix ms; 0: it cannot tell. */
  hear(peer: string, clockMs: number, monoMs: number): void {
    this.#startMonoMs ??= monoMs;
    this.#votes.set(peer, { clockMs, monoMs });
  }

  /** The moment that all agree has passed; undefined while somebody has still to be heard. */
  agreedMs(ownMs: number, peers: readonly string[], monoMs: number): number | undefined {
    const startMonoMs = (this.#startMonoMs ??= monoMs);
    for (const peer of this.#votes.keys()) if (!peers.includes(peer)) this.#votes.delete(peer);
    const silent: Vote = { clockMs: 0, monoMs: startMonoMs };
    const votes = peers.map((peer) => this.#votes.get(peer) ?? silent);
    const heard = votes.filter((vote) => monoMs - vote.monoMs < this.#patienceMs);
    const earliestMs = Math.min(ownMs, ...heard.map(({ clockMs }) => clockMs));
    return earliestMs > 0 ? earliestMs : undefined;
  }
}
