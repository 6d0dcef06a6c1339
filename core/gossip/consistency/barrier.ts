// Sync barriers. A client may ask one node for something that it has just created on another. So
// before a request fails for a missing record, or binds a key that may be bound elsewhere, the node
// syncs with all reachable members and runs the request again. One barrier serves all requests that
// arrived before it began.
// Invariant: at most one barrier runs at a time, with a minimum time between starts, which bounds
// the load that clients can cause. A sync that was already in flight does not count, because its
// response may be older than what the client has seen.

import type { RecordKey } from '../../crdt/record.ts';
import { assert } from '../../lib/assert.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { Coverage } from '../contract.ts';

interface Running {
  readonly endMonoMs: number;
  /** Peers that have yet to respond; true once a request that counts has been sent. */
  readonly pending: Map<string, boolean>;
  /** The members that it asks. */
  readonly coverage: Coverage;
  /** How many of them have failed. */
  failures: number;
}

export interface Ended {
  /** The key that its requests wait on. */
  readonly key: RecordKey;
  /** The members that responded and had nothing more for us. */
  readonly coverage: Coverage | 'partial';
  /** Peers that timed out, except those that also timed out in the previous barrier. */
  readonly late: readonly string[];
}

export class Barrier {
  #running: Running | undefined;
  /** The number of the current or last barrier. */
  #number = 0;
  #isWanted = false;
  #nextMonoMs = Number.NEGATIVE_INFINITY;
  /** Peers that timed out in the last barrier. */
  #late: ReadonlySet<string> = new Set();

  /** When a barrier next has to start or time out. */
  get nextMonoMs(): number {
    if (this.#running !== undefined) return this.#running.endMonoMs;
    return this.#isWanted ? this.#nextMonoMs : Number.POSITIVE_INFINITY;
  }

  get nextKey(): RecordKey {
    return keyOf(this.#number + 1);
  }

  /** The peers that the running barrier still waits for. */
  get pending(): Iterable<string> {
    return this.#running?.pending.keys() ?? [];
  }

  /** Asks for the next barrier to start as soon as it may. */
  enter(): void {
    this.#isWanted = true;
  }

  mayBegin(monoMs: number): boolean {
    return this.#running === undefined && this.#isWanted && monoMs >= this.#nextMonoMs;
  }

  /** Starts a barrier that waits for `peers`. Those in `called` were just sent a request. */
  begin(
    monoMs: number,
    coverage: Coverage,
    peers: readonly string[],
    called: readonly string[],
  ): void {
    assert(this.#running === undefined, 'a barrier must end before the next begins');
    const pending = new Map(peers.map((peer) => [peer, called.includes(peer)]));
    this.#running = { endMonoMs: monoMs + LIMITS.barrierMs, pending, coverage, failures: 0 };
    this.#number++;
    this.#isWanted = false;
    this.#nextMonoMs = monoMs + LIMITS.barrierPauseMs;
  }

  /** Notes that a pending peer was just sent a request, so that its response counts. */
  noteRequest(peer: string): void {
    assert(this.#running?.pending.has(peer) === true, 'a barrier must call only pending peers');
    this.#running.pending.set(peer, true);
  }

  /**
   * Notes a peer's response; `isComplete` means that it has nothing more for us. Returns false if
   * the request predates the barrier, so that the peer needs another one.
   */
  noteResponse(peer: string, isComplete: boolean): boolean {
    const counts = this.#running?.pending.get(peer);
    if (counts === false) this.#running!.pending.set(peer, true);
    else if (isComplete) this.#running?.pending.delete(peer);
    return counts !== false;
  }

  /** Notes that a peer will not respond, or not in full. */
  noteFailure(peer: string): void {
    if (this.#running?.pending.delete(peer)) this.#running.failures++;
  }

  /** Returns the result of a barrier that has ended, once. */
  takeEnded(monoMs: number): Ended | undefined {
    if (this.#running === undefined) return undefined;
    const { pending, endMonoMs, coverage, failures } = this.#running;
    if (pending.size > 0 && monoMs < endMonoMs) return undefined;
    this.#running = undefined;
    const late = [...pending.keys()].filter((peer) => !this.#late.has(peer));
    this.#late = new Set(pending.keys());
    const missed = failures + pending.size;
    const incomplete = missed === 1 && coverage === 'all' ? 'all but one' : 'partial';
    return { key: keyOf(this.#number), coverage: missed === 0 ? coverage : incomplete, late };
  }
}

/** Tasks wait on a barrier as they wait on a record. No real record has this kind. */
function keyOf(number: number): RecordKey {
  return { kind: 'catch-up', id: String(number) };
}
