// The initial sync: tracks which peers this process has fully synced with, and decides when the
// node may serve. A node with a new database waits for an established peer, or it would reject
// accounts that exist. If all the nodes that answer are new, they start together, unless they
// hold a part of an existing cluster's data.
// Invariant: a node that has served before waits for a bounded time, whichever peers are up.

import type { ReplicaState } from '../crdt/replica.ts';
import type { Schema } from '../crdt/schema.ts';
import { countWritesAhead } from '../crdt/version-vector.ts';
import type { Membership } from './membership.ts';

/** How many intervals a node waits for a peer that may know more. */
const TIMEOUT_INTERVALS = 2;
/** Nodes greet each other with their own records, so a few writes beyond the vector prove nothing. */
const GREETING_WRITES = 20;

/** Whether a new node holds an unfinished download: its own, or a copy of another new node's. */
export function hasPartialData({ isEstablished, ahead, seen }: ReplicaState): boolean {
  return !isEstablished && countWritesAhead(ahead, seen) > GREETING_WRITES;
}

export class Bootstrap {
  readonly #timeoutMs: number;
  readonly #schema: Schema;
  readonly #counts: { [name: string]: number } = {};
  readonly #met = new Set<string>();
  #knowsEnough = false;
  #startMonoMs: number | undefined;
  #firstMonoMs: number | undefined;
  #wasEstablished: boolean | undefined;
  #nextMonoMs = 0;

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
    return this.#knowsEnough;
  }

  /** Schedules the next check for the timeout. A first sync with a peer brings it forward. */
  looked(monoMs: number): void {
    const sinceMonoMs = this.#wasEstablished ? this.#startMonoMs : this.#firstMonoMs;
    const endMonoMs = (sinceMonoMs ?? Number.POSITIVE_INFINITY) + this.#timeoutMs;
    this.#nextMonoMs = monoMs < endMonoMs ? endMonoMs : Number.POSITIVE_INFINITY;
  }

  /** Records received from peers since this process started: all of them, for a new database. */
  get counts(): { readonly [name: string]: number } {
    return this.#counts;
  }

  /** The reason to report while the node is not ready. */
  waitsFor(isPartial: boolean): string {
    if (isPartial) return 'waiting for a peer with the rest of the data';
    if (this.#met.size > 0) return 'waiting for the first sync with the remaining peers';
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
  met(peer: string, isEstablished: boolean, monoMs: number): boolean {
    if (isEstablished) this.#knowsEnough = true;
    this.#firstMonoMs ??= monoMs;
    if (this.#met.has(peer)) return false;
    this.#met.add(peer);
    this.#nextMonoMs = monoMs;
    return true;
  }

  /** Whether a sync with this peer was complete, and yet left the node waiting. */
  hasExhausted(peer: string): boolean {
    return !this.#knowsEnough && this.#met.has(peer);
  }

  /** Notes a failed handshake, which may be the last thing that a new cluster waits for. */
  missed(monoMs: number): void {
    if (!this.#knowsEnough && this.#met.size > 0) this.#nextMonoMs = monoMs;
  }

  /** Notes that the members are loaded, which is all that a node without peers waits for. */
  loaded(
    { peers, unidentified }: Pick<Membership, 'peers' | 'unidentified'>,
    monoMs: number,
  ): void {
    if (!this.#knowsEnough && peers.length + unidentified.length === 0) this.#nextMonoMs = monoMs;
  }

  /** Forgets all other peers. */
  keep(peers: readonly string[]): void {
    for (const peer of this.#met) if (!peers.includes(peer)) this.#met.delete(peer);
  }

  /**
   * Whether this node may serve; once true, it stays true. `isEstablished`: it served before.
   * `isPartial`: it holds an unfinished download, so the cluster is not new and no timeout applies.
   */
  knowsEnough(
    isEstablished: boolean,
    membership: Pick<
      Membership,
      'peers' | 'unidentified' | 'unanswered' | 'unknownUrls' | 'isPassive' | 'isLoaded'
    >,
    monoMs: number,
    isPartial = false,
  ): boolean {
    const startMonoMs = (this.#startMonoMs ??= monoMs);
    const wasEstablished = (this.#wasEstablished ??= isEstablished);
    if (this.#knowsEnough) return true;
    // A passive node calls no peers, so it does not wait for them unless it lacks data.
    const waitsForMembers = !membership.isPassive || isPartial;
    // Until they are loaded, it can look as if there were no members to wait for.
    if (!membership.isLoaded && waitsForMembers) return false;
    const unidentified = membership.unidentified.length;
    const peers = waitsForMembers ? membership.peers : [];
    const hasNoPeers = peers.length + unidentified === 0;
    // Once a peer has been found, a silent URL does not hold up a new cluster. A known member
    // does, because it may have data. So does an unknown node, if a part of the data is missing.
    const silent = this.#met.size > 0 || isPartial ? membership.unanswered : [];
    const awaited = isPartial ? membership.unknownUrls : [];
    const excused = silent.filter((url) => !awaited.includes(url)).length;
    const hasAll = unidentified === excused && peers.every((peer) => this.#met.has(peer));
    const hasMetPeer = wasEstablished && this.#met.size > 0;
    const sinceMonoMs = wasEstablished ? startMonoMs : this.#firstMonoMs;
    const hasTimedOut = sinceMonoMs !== undefined && monoMs - sinceMonoMs >= this.#timeoutMs;
    this.#knowsEnough = hasNoPeers || hasAll || hasMetPeer || (hasTimedOut && !isPartial);
    return this.#knowsEnough;
  }
}
