// The table of the clocks that peers report in their syncs. Expiry, tombstone GC, pruning and
// recalls all go by it, so that one wrong clock removes nothing.
// Invariant: only authenticated messages change it. The host's measurements (peer-health.ts) also
// use rejected and unauthenticated ones, so they can take a node out of service, but never delete.

import { LIMITS } from '../../lib/limits.ts';
import type { Now } from '../../lib/time.ts';

/** A time on a peer's clock, Unix ms, and our monotonic time when it arrived. */
interface Reading {
  readonly clockMs: number;
  readonly monoMs: number;
}

interface Clocks {
  /** Its wall clock in its last complete response. */
  wall?: Reading | undefined;
  /** Its expiry clock (expiry-clock.ts) in its last valid message; 0 if it has none yet. */
  expiry?: Reading | undefined;
}

export class ReportedClocks {
  readonly #timeoutMs: number;
  readonly #peers = new Map<string, Clocks>();
  #startMonoMs: number | undefined;

  /** A peer that has been silent for `timeoutMs` no longer holds up expiry. */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  noteWallClock(peer: string, clockMs: number, monoMs: number): void {
    this.#peers.getOrInsert(peer, {}).wall = { clockMs, monoMs };
  }

  noteExpiryClock(peer: string, clockMs: number, monoMs: number): void {
    this.#startMonoMs ??= monoMs;
    this.#peers.getOrInsert(peer, {}).expiry = { clockMs, monoMs };
  }

  /** A peer's wall clock, if it has reported one since this monotonic time. */
  wallMsOf(peer: string, sinceMonoMs: number): number | undefined {
    const wall = this.#peers.get(peer)?.wall;
    return wall && wall.monoMs >= sinceMonoMs ? wall.clockMs : undefined;
  }

  /** How far a peer's wall clock is ahead of ours, if it has reported it lately. */
  skewMsOf(peer: string, { wallMs, monoMs }: Now): number | undefined {
    const wall = this.#peers.get(peer)?.wall;
    if (wall === undefined || monoMs - wall.monoMs >= LIMITS.clockMemoryMs) return undefined;
    return wall.clockMs + (monoMs - wall.monoMs) - wallMs;
  }

  /**
   * A time that has passed on all expiry clocks; undefined while one of `peers` has yet to report.
   * Forgets the expiry clocks of all other nodes.
   */
  agreedMs(ownMs: number, peers: readonly string[], monoMs: number): number | undefined {
    this.#startMonoMs ??= monoMs;
    this.#forget('expiry', (peer) => !peers.includes(peer));
    const silent: Reading = { clockMs: 0, monoMs: this.#startMonoMs };
    const votes = peers.map((peer) => this.#peers.get(peer)?.expiry ?? silent);
    const recent = votes.filter((vote) => monoMs - vote.monoMs < this.#timeoutMs);
    const earliestMs = Math.min(ownMs, ...recent.map(({ clockMs }) => clockMs));
    return earliestMs > 0 ? earliestMs : undefined;
  }

  /** Forgets the wall clocks of nodes that are no longer members. */
  prune(members: ReadonlyMap<string, unknown>): void {
    this.#forget('wall', (peer) => !members.has(peer));
  }

  #forget(clock: keyof Clocks, isFormer: (peer: string) => boolean): void {
    for (const [peer, clocks] of this.#peers) {
      if (isFormer(peer)) clocks[clock] = undefined;
      if (clocks.wall === undefined && clocks.expiry === undefined) this.#peers.delete(peer);
    }
  }
}
