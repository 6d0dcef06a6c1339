// Replicated acknowledgements: an answer that confirms or shows an important write is held until
// another node has that write on disk. The proof is a peer's version vector from an ordinary sync
// message, so peers of every release provide it. Waiting answers share one push to one peer, and
// the other peers are tried if that one is slow.
// Invariant: an answer ends as `replicated` only if each of its writes has been on another node's
// disk. Every held answer ends exactly once, within `LIMITS.acknowledgeMs`.
// Never here: which answers wait (the modules), or holding them back (core/runtime/executor.ts).

import { type Dot, nodeOf } from '../../crdt/record.ts';
import { covers, EMPTY_VECTOR, hasUnseenWrites } from '../../crdt/version-vector.ts';
import { assert } from '../../lib/assert.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { AckOutcome, Durability, Progress, Stored, Synced } from '../contract.ts';
import type { Effects } from '../effects.ts';
import type { Peers } from '../links/peers.ts';
import type { Rounds } from '../links/rounds.ts';
import type { MembershipView } from '../members/membership.ts';

interface Waiting {
  readonly dots: readonly Dot[];
  readonly sinceMonoMs: number;
}

/** The deltas that a peer is fetching from us, as of the last one. */
interface Transfer extends Progress {
  readonly monoMs: number;
  /** When it would end at the pace of that delta, and at the pace of the one before. */
  readonly endsMonoMs: readonly [number, number];
}

export class Acknowledgements {
  readonly #durability: Durability;
  readonly #membership: MembershipView;
  readonly #rounds: Rounds;
  readonly #peers: Peers;
  /** By peer, what it was last known to have on disk. */
  readonly #stored = new Map<string, Stored>();
  readonly #transfers = new Map<string, Transfer>();
  /** By request, oldest first. */
  readonly #waiting = new Map<number, Waiting>();
  /** The peer whose response confirmed a write last. It gets the next push. */
  #preferred: string | undefined;
  /** The peer that has the shared push in flight. */
  #pushingTo: string | undefined;
  /** Some answer has started to wait since the last push was sent. */
  #needsPush = false;
  #retriedMonoMs = Number.NEGATIVE_INFINITY;
  #warnedMonoMs = Number.NEGATIVE_INFINITY;
  /** Answers that no peer confirmed since the last warning. */
  #unconfirmed = 0;

  constructor(durability: Durability, membership: MembershipView, rounds: Rounds, peers: Peers) {
    this.#durability = durability;
    this.#membership = membership;
    this.#rounds = rounds;
    this.#peers = peers;
  }

  /** When the oldest answer times out, or is due for a push to all peers. */
  get nextMonoMs(): number {
    for (const { sinceMonoMs } of this.#waiting.values()) {
      return Math.min(sinceMonoMs + LIMITS.acknowledgeMs, this.#retryMonoMs(sinceMonoMs));
    }
    return Number.POSITIVE_INFINITY;
  }

  /** Whether this node waits for its peers at all. */
  get isEnabled(): boolean {
    if (this.#durability === 'local') return false;
    const { isPassive, members } = this.#membership;
    // A cluster of one has no peer to wait for, and nothing to warn about.
    return this.isStrict || !isPassive || members.size > 0;
  }

  get isStrict(): boolean {
    return this.#durability === 'strict';
  }

  /** Whether any write would be rejected at once: it needs a peer, and none is reachable. */
  get rejectsWrites(): boolean {
    return this.isStrict && this.#reachable.length === 0;
  }

  /** Whether it rejects writes while its peers may not, because they are enough to form a pair. */
  get isCutOff(): boolean {
    return this.#membership.peers.length >= 2 && this.rejectsWrites;
  }

  get #reachable(): readonly string[] {
    return this.#membership.peers.filter((peer) => this.#rounds.links.to(peer).isUp());
  }

  /** Whether an answer that depends on these writes has to be held. */
  mustWait(dots: readonly Dot[]): boolean {
    return this.isEnabled && !this.areReplicated(dots);
  }

  areReplicated(dots: readonly Dot[]): boolean {
    return dots.every((dot) => {
      // A member sends its writes only after it has committed them.
      if (this.#membership.members.has(nodeOf(dot.origin))) return true;
      for (const { vector = EMPTY_VECTOR, last } of this.#stored.values()) {
        if (covers(vector, dot) || (last?.origin === dot.origin && last.seq >= dot.seq))
          return true;
      }
      return false;
    });
  }

  hold(request: number, dots: readonly Dot[], monoMs: number, out: Effects): void {
    if (this.#waiting.size >= LIMITS.parkedInputs) {
      this.#giveUp(request, 'too many requests are waiting', monoMs, out);
      return;
    }
    this.#waiting.set(request, { dots, sinceMonoMs: monoMs });
    this.#needsPush = true;
  }

  /** Notes a message from a peer, and releases the answers that it confirms. */
  noteSync({ peer, endsSync, result }: Synced, monoMs: number, out: Effects): void {
    const { stored, progress } = result;
    if (endsSync && peer === this.#pushingTo) this.#pushingTo = undefined;
    if (!this.#membership.members.has(peer)) return;
    if (progress !== undefined) this.#noteProgress(peer, progress, monoMs);
    if (stored === undefined) return;
    // Replaced and not joined, because the peer may have been restored from a backup.
    const vector = stored.vector ?? this.#stored.get(peer)?.vector;
    this.#stored.set(peer, { vector, last: stored.last });
    for (const [request, { dots }] of this.#waiting) {
      if (!this.areReplicated(dots)) continue;
      if (endsSync) this.#preferred = peer;
      this.#end(request, 'replicated', out);
    }
  }

  /** Ends the answers that cannot be confirmed in time, and pushes for the others. */
  flush(monoMs: number, out: Effects): void {
    if (this.#waiting.size === 0) return;
    const reachable = this.#reachable;
    const candidates = reachable.filter(
      (peer) => this.isStrict || !this.#isDownloading(peer, monoMs),
    );
    for (const [request, { sinceMonoMs }] of this.#waiting) {
      if (reachable.length === 0) this.#giveUp(request, 'no peer is reachable', monoMs, out);
      else if (candidates.length === 0)
        this.#giveUp(request, 'peers are still downloading', monoMs, out);
      else if (monoMs >= sinceMonoMs + LIMITS.acknowledgeMs)
        this.#giveUp(request, 'no peer confirmed the write in time', monoMs, out);
      else {
        if (monoMs >= this.#retryMonoMs(sinceMonoMs)) this.#pushToAll(reachable, monoMs, out);
        else this.#pushToOne(candidates, monoMs, out);
        break;
      }
    }
    assert(this.nextMonoMs > monoMs, 'a flush must handle every held answer that is due');
  }

  /** Forgets nodes that are no longer members. */
  prune(): void {
    for (const known of [this.#stored, this.#transfers])
      for (const peer of known.keys()) if (!this.#membership.members.has(peer)) known.delete(peer);
  }

  #noteProgress(peer: string, { sent, left }: Progress, monoMs: number): void {
    const last = this.#transfers.get(peer);
    // While the peer does not gain on our writes, answers wait. Otherwise it might never catch up.
    const isGaining = last !== undefined && sent > last.sent && left < last.left;
    const paceMs = isGaining ? (monoMs - last.monoMs) / (sent - last.sent) : 0;
    const endsMonoMs = [monoMs + left * paceMs, last?.endsMonoMs[0] ?? monoMs] as const;
    this.#transfers.set(peer, { sent, left, monoMs, endsMonoMs });
  }

  /**
   * Whether a peer is new and will not finish its download in time. It confirms no write before that.
   * Both estimates must agree, because a pause or a restart can make one delta slow.
   */
  #isDownloading(peer: string, monoMs: number): boolean {
    const { seen = EMPTY_VECTOR } = this.#rounds.links.to(peer);
    if (hasUnseenWrites(this.#membership.self.node, seen, EMPTY_VECTOR)) return false;
    const ends = this.#transfers.get(peer)?.endsMonoMs;
    return ends !== undefined && Math.min(...ends) > monoMs + LIMITS.acknowledgeMs;
  }

  #retryMonoMs(sinceMonoMs: number): number {
    return Math.max(sinceMonoMs, this.#retriedMonoMs) + LIMITS.acknowledgeRetryMs;
  }

  /** One push is in flight at a time, so the writes that arrive meanwhile share the next. */
  #pushToOne(reachable: readonly string[], monoMs: number, out: Effects): void {
    const isInFlight = this.#pushingTo !== undefined && reachable.includes(this.#pushingTo);
    const hasFailed = this.#pushingTo !== undefined && !isInFlight;
    if (isInFlight || !(this.#needsPush || hasFailed)) return;
    const inOrder = [...reachable.filter((peer) => peer === this.#preferred), ...reachable];
    this.#pushingTo = inOrder.find((peer) => this.#rounds.beginRequest(peer, monoMs));
    // If every peer has a sync in flight, the first one to respond gets the push.
    this.#needsPush = this.#pushingTo === undefined;
    if (this.#pushingTo !== undefined) this.#peers.sync(this.#pushingTo, out);
  }

  #pushToAll(reachable: readonly string[], monoMs: number, out: Effects): void {
    const idle = reachable.filter((peer) => this.#rounds.beginRequest(peer, monoMs));
    for (const peer of idle) this.#peers.sync(peer, out);
    if (idle.length > 0) out.mark('an unconfirmed write was pushed to all peers');
    this.#retriedMonoMs = monoMs;
    this.#pushingTo = undefined;
    this.#needsPush &&= idle.length === 0;
  }

  #giveUp(request: number, reason: string, monoMs: number, out: Effects): void {
    this.#end(request, this.isStrict ? 'rejected' : 'unreplicated', out);
    this.#unconfirmed++;
    if (monoMs < this.#warnedMonoMs + LIMITS.acknowledgeWarningMs) return;
    const message = this.isStrict
      ? 'returning 503 for writes that no peer has stored'
      : 'acknowledging writes that no peer has stored';
    out.log('warn', message, { reason, requests: this.#unconfirmed });
    this.#warnedMonoMs = monoMs;
    this.#unconfirmed = 0;
  }

  #end(request: number, outcome: AckOutcome, out: Effects): void {
    this.#waiting.delete(request);
    out.push({ kind: 'release', request, outcome });
  }
}
