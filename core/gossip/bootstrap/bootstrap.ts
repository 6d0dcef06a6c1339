// Tracks the initial sync: the peers that this process has fully synced with, and the timeout.
// Invariant: once it is over, it stays over.
// Never here: which peers a node has to wait for (core/gossip/readiness.ts).

import { hasUnfinishedTransfer, type ReplicaState } from '../../crdt/replica.ts';
import type { Schema } from '../../crdt/schema.ts';
import { type InitialSync, isInitialSyncDone, type KnownPeers } from '../readiness.ts';

/** How many intervals a restarted node waits for silent peers, and a new one before it warns. */
const TIMEOUT_INTERVALS = 2;

/** Whether a new node holds an unfinished download: its own, or a copy of another new node's. */
export function hasPartialData(replica: ReplicaState): boolean {
  return !replica.isEstablished && hasUnfinishedTransfer(replica);
}

export class Bootstrap {
  readonly #timeoutMs: number;
  readonly #schema: Schema;
  readonly #counts: { [name: string]: number } = {};
  readonly #synced = new Set<string>();
  #isOver = false;
  #endMonoMs: number | undefined;
  #wasEstablished: boolean | undefined;
  #nextMonoMs = 0;
  #hasWarned = false;

  constructor(schema: Schema, intervalMs: number) {
    this.#schema = schema;
    for (const { countedAs } of schema.kinds) if (countedAs) this.#counts[countedAs] = 0;
    this.#timeoutMs = TIMEOUT_INTERVALS * intervalMs;
  }

  /** When to check again whether this node may serve. */
  get nextMonoMs(): number {
    return this.#nextMonoMs;
  }

  /** Whether the node has been allowed to serve. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Schedules the next check for the timeout or a stall. A first sync with a peer brings it forward. */
  scheduleCheck(monoMs: number, stallMonoMs = 0): void {
    const endMonoMs = this.#endMonoMs ?? Number.POSITIVE_INFINITY;
    const isWaiting = this.#wasEstablished && !this.#isOver;
    const times = isWaiting ? [endMonoMs, stallMonoMs] : [endMonoMs];
    this.#nextMonoMs = Math.min(...times.filter((each) => each > monoMs));
  }

  /** Records received from peers since this process started: all of them, for a new database. */
  get counts(): { readonly [name: string]: number } {
    return this.#counts;
  }

  /** The reason to report while the node is not ready. */
  waitsFor(isPartial: boolean, isInvited: boolean): string {
    if (isPartial) return 'waiting for a peer with the rest of the data';
    if (isInvited && this.#synced.size > 0) return "waiting for a peer with the cluster's data";
    if (this.#synced.size > 0) return 'waiting for the first sync with the remaining peers';
    return this.#wasEstablished
      ? 'waiting for a peer after restart'
      : 'waiting for the first sync with a peer';
  }

  noteReceived(kinds: readonly string[]): void {
    for (const kind of kinds) {
      const name = this.#schema.kind(kind)?.countedAs;
      if (name !== undefined) this.#counts[name]!++;
    }
  }

  /** Notes a complete sync with a peer. Returns true if it is the first in this process. */
  noteSynced(peer: string, isEstablished: boolean, monoMs: number): boolean {
    if (isEstablished && !this.#wasEstablished) this.#isOver = true;
    if (this.#synced.has(peer)) return false;
    this.#synced.add(peer);
    this.#nextMonoMs = monoMs;
    return true;
  }

  /** Whether a sync with this peer was complete, and yet left the node waiting. */
  hasExhausted(peer: string): boolean {
    return !this.#isOver && this.#synced.has(peer);
  }

  /** The peers that this process has completed a sync with. */
  get synced(): ReadonlySet<string> {
    return this.#synced;
  }

  /** Ends the initial sync on an operator's word. */
  stopWaiting(monoMs: number): void {
    this.#isOver = true;
    this.#nextMonoMs = monoMs;
  }

  /** Notes that the members are loaded, which is all that a node without peers waits for. */
  noteMembersLoaded({ peers, unknownUrls }: KnownPeers, monoMs: number): void {
    if (!this.#isOver && peers.length + unknownUrls.length === 0) this.#nextMonoMs = monoMs;
  }

  /** Forgets all other peers. */
  keep(peers: readonly string[]): void {
    for (const peer of this.#synced) if (!peers.includes(peer)) this.#synced.delete(peer);
  }

  /** Ends the initial sync if it is done, and returns `isOver`. The first call starts the timeout. */
  advance(
    isEstablished: boolean,
    membership: KnownPeers,
    monoMs: number,
    knowsOfData = false,
    sources: InitialSync['sources'] = [],
  ): boolean {
    this.#endMonoMs ??= monoMs + this.#timeoutMs;
    this.#wasEstablished ??= isEstablished;
    const sync = {
      wasEstablished: this.#wasEstablished,
      knowsOfData,
      synced: this.#synced,
      sources,
      hasTimedOut: monoMs >= this.#endMonoMs,
    };
    this.#isOver ||= isInitialSyncDone(sync, membership);
    return this.#isOver;
  }

  /** Returns true once if the wait outlasts the timeout. Call it after `advance`. */
  takeOverdue(monoMs: number): boolean {
    if (this.#isOver || this.#hasWarned) return false;
    this.#hasWarned = monoMs >= this.#endMonoMs!;
    return this.#hasWarned;
  }
}
