// What this process has learned about its peers, and what it does after each sync: sync again, wait
// for the next round, or back off.
// Invariant: nothing here is durable. It is all learned again after a restart.

import { LIMITS } from '../lib/limits.ts';
import type { Now } from '../lib/time.ts';
import { Barrier } from './barrier.ts';
import type { Sync, Synced } from './contract.ts';
import type { Effects } from './effects.ts';
import type { Membership } from './membership.ts';
import type { Rounds } from './rounds.ts';

export interface PeerStatus {
  readonly answeredMonoMs?: number | undefined;
  /** When it last answered a sync that was not reversed. */
  readonly calledMonoMs?: number | undefined;
  /** Whether the digests matched at the last comparison. */
  readonly agrees?: boolean | undefined;
  /** Its current origin, which changes when it restarts. */
  readonly origin?: string | undefined;
  /** Whether our last sync with it, and its last sync with us, had to be reversed. */
  readonly isOutgoingReversed?: boolean | undefined;
  readonly isIncomingReversed?: boolean | undefined;
}

/** The calls that fail on a one-way link: this node's to the peer, or the peer's to this node. */
export type Blocked = 'outgoing' | 'incoming';

const UNKNOWN: PeerStatus = {};
/** A wall clock that moves this far from the monotonic one between two ticks has been set. */
const CLOCK_STEP_MS = 2_000;

export class Peers {
  readonly barrier = new Barrier();
  readonly #membership: Membership;
  readonly #rounds: Rounds;
  readonly #status = new Map<string, PeerStatus>();
  /** Members that did not understand a newer message, with the origin that they had then. */
  readonly #legacy = new Map<string, string | undefined>();
  /** Members that did not answer a call of the application, and have not been heard since. */
  readonly #unresponsive = new Set<string>();
  /** When a reversed response last led to a check of each member's URL. */
  readonly #recheckedMonoMs = new Map<string, number>();
  #syncedMonoMs: number | undefined;
  /** The wall clock minus the monotonic clock at the last tick. */
  #clockOffsetMs: number | undefined;

  constructor(membership: Membership, rounds: Rounds) {
    this.#membership = membership;
    this.#rounds = rounds;
  }

  /** When a sync with any peer last succeeded; undefined if none has in this process. */
  get syncedMonoMs(): number | undefined {
    return this.#syncedMonoMs;
  }

  statusOf(peer: string): PeerStatus {
    return this.#status.get(peer) ?? UNKNOWN;
  }

  /** A member counts as an older version until it restarts. */
  isLegacy(peer: string): boolean {
    return this.#legacy.has(peer) && this.#legacy.get(peer) === this.statusOf(peer).origin;
  }

  /** Whether our own calls get through. If they do not, syncs may still work in reverse. */
  canCall(peer: string): boolean {
    return this.#rounds.isAnswering(peer) && !this.statusOf(peer).isOutgoingReversed;
  }

  /** The direction in which calls fail while those in the other direction work. */
  blocked(peer: string, monoMs: number): Blocked | undefined {
    const { isOutgoingReversed, isIncomingReversed } = this.statusOf(peer);
    if (!this.#rounds.isAnswering(peer))
      return this.#rounds.onlyCallsUs(peer, monoMs) ? 'outgoing' : undefined;
    if (isOutgoingReversed) return 'outgoing';
    return isIncomingReversed ? 'incoming' : undefined;
  }

  /** Whether a member can be expected to answer a call of the application. */
  isAvailable(peer: string): boolean {
    return this.canCall(peer) && !this.#unresponsive.has(peer) && !this.isLegacy(peer);
  }

  noteContact(peer: string, monoMs: number): void {
    this.#rounds.arrived(peer, monoMs);
    this.#unresponsive.delete(peer);
  }

  /** Its clients will come here, and its last acknowledged writes may be on one other peer only. */
  unresponsive(peer: string, monoMs: number, out: Effects): void {
    if (this.#unresponsive.has(peer)) return;
    this.#unresponsive.add(peer);
    for (const other of this.#membership.peers)
      if (this.isAvailable(other) && this.#rounds.beginRequest(other, monoMs))
        this.sync(other, out);
  }

  legacy(peer: string): void {
    this.#legacy.set(peer, this.statusOf(peer).origin);
  }

  /** Ends all back-offs when our clock is set, because peers may have rejected its old time. */
  watchClock({ wallMs, monoMs }: Now): void {
    const offsetMs = wallMs - monoMs;
    const stepMs = Math.abs(offsetMs - (this.#clockOffsetMs ?? offsetMs));
    this.#clockOffsetMs = offsetMs;
    if (stepMs >= CLOCK_STEP_MS) this.#rounds.retryUnreachable();
  }

  /** A sync got no response, or its response was rejected. */
  failed(peer: string, monoMs: number, isRejected = false): void {
    this.#rounds.failed(peer, monoMs, isRejected);
    this.#membership.recheck(peer);
    this.#membership.left(peer);
    this.barrier.failed(peer);
  }

  /** Takes in the result of a request or a response, and syncs again if the peer has more. */
  synced(synced: Synced, monoMs: number, out: Effects): void {
    const { peer, endsSync, isReversed, isIncoming, result } = synced;
    const { followUp, seen, agrees, origin, protocol } = result;
    if (this.#membership.announcements.isDowngrade(peer, protocol))
      out.push({ kind: 'queue', input: { kind: 'retract', peer, protocol } });
    if (followUp !== 'reject') this.#rounds.noteContact(peer, monoMs, seen);
    if (endsSync && isReversed) this.#recheckReversed(peer, monoMs);
    if (followUp === 'reject' || followUp === 'lost') {
      if (endsSync) this.failed(peer, monoMs, followUp === 'reject');
      return;
    }
    // A request need not bring what we lack, but a passive node asks for that only when called.
    if (endsSync || this.#membership.isPassive) this.#syncedMonoMs = monoMs;
    if (endsSync) {
      this.#membership.left(peer);
      this.#rounds.answered(peer, monoMs);
    }
    if (endsSync && result.isDeferred) this.barrier.failed(peer);
    // A response to a request from before the barrier does not count for it.
    const isStale = endsSync && !this.barrier.answered(peer, followUp === 'rest');
    if (this.#membership.members.has(peer)) {
      const before = this.statusOf(peer);
      this.#status.set(peer, {
        answeredMonoMs: endsSync ? monoMs : before.answeredMonoMs,
        calledMonoMs: endsSync && !isReversed ? monoMs : before.calledMonoMs,
        agrees: agrees ?? before.agrees,
        origin: origin ?? before.origin,
        isOutgoingReversed: endsSync ? isReversed : before.isOutgoingReversed,
        isIncomingReversed: isIncoming ? isReversed : before.isIncomingReversed,
      });
    }
    // Even a passive node does this, so that it gets what does not fit into one push, and finds out
    // that a peer answers again.
    const hasMore = followUp === 'again' || (result.continuesRepair && !result.isDeferred);
    const isDue = hasMore || isStale || !this.#rounds.isAnswering(peer);
    if (isDue && this.#rounds.beginRequest(peer, monoMs)) this.sync(peer, out);
  }

  /** Reverse syncs hide that our calls fail, perhaps because another node has taken the URL. */
  #recheckReversed(peer: string, monoMs: number): void {
    if (monoMs < (this.#recheckedMonoMs.get(peer) ?? -Infinity) + LIMITS.directSyncMs) return;
    this.#recheckedMonoMs.set(peer, monoMs);
    this.#membership.recheck(peer);
  }

  /** Queues a sync that `rounds` has marked as in flight. */
  sync(peer: string, out: Effects, reason: Sync['reason'] = 'news'): void {
    const [url, seen] = [this.#membership.urlOf(peer), this.#rounds.seenBy(peer) ?? null];
    const requestMonoMs = this.#rounds.requestMonoMsOf(peer);
    out.push({ kind: 'queue', input: { kind: 'sync', peer, url, seen, reason, requestMonoMs } });
  }

  /** Starts the next barrier, if one is wanted and may start. */
  startBarrier(monoMs: number, out: Effects): void {
    if (!this.barrier.mayBegin(monoMs)) return;
    const rounds = this.#rounds;
    const reachable = this.#membership.peers.filter((peer) => rounds.mayAnswer(peer, monoMs));
    const away = rounds.peers.filter((peer) => !rounds.mayAnswer(peer, monoMs));
    const areLongGone = away.every((peer) => rounds.goneMs(peer, monoMs) >= LIMITS.recentlyGoneMs);
    const coverage = away.length === 0 ? 'all' : areLongGone ? 'just gone' : 'reachable';
    const called = reachable.filter((peer) => rounds.beginRequest(peer, monoMs));
    this.barrier.begin(monoMs, coverage, reachable, called);
    for (const peer of called) this.sync(peer, out);
  }

  /** Forgets nodes that are no longer members. */
  prune(): void {
    for (const known of [this.#status, this.#legacy, this.#unresponsive, this.#recheckedMonoMs]) {
      for (const peer of known.keys()) if (!this.#membership.members.has(peer)) known.delete(peer);
    }
  }
}
