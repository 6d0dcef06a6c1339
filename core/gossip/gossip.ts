// The gossip state machine: membership, rounds and anti-entropy sessions, behind one `step`. It
// knows records only through a schema and a validator. docs/internals/replication.md explains the protocol.
//
// Each peer is in one of these states (rounds.ts):
//
//              a round, a local write or a barrier              response says "more"
//      idle ───────────────────────────────────────► in flight ◄───────────────────┐
//       ▲  ◄─────────────── response ─────────────────┘ │  │  └────────────────────┘
//       │                                               │  └─ response rejected ─► quarantined
//       └── any message ── backing off ◄── unreachable ─┘                               │
//                               └────── delay ends ─► in flight ◄─── delay ends ────────┘
//
// Invariant: at most one sync per peer is in flight, and nothing from a removed node is merged.
// A step that reads records can be stopped by a cache miss and repeated, so it defers changes that
// are not idempotent to an `after-commit` input.

import { encodeRequest } from '../crdt/delta.ts';
import { type DigestKey, type KeyedHash, keyedHash } from '../crdt/digest.ts';
import { syncRequest } from '../crdt/receive.ts';
import type { Record, RecordKey } from '../crdt/record.ts';
import { stall, vectorOf } from '../crdt/replica.ts';
import type { Schema } from '../crdt/schema.ts';
import type { DeltaLimits } from '../crdt/serve.ts';
import { assert, unreachable } from '../lib/assert.ts';
import { LIMITS } from '../lib/limits.ts';
import { Acknowledgements } from './acknowledgements.ts';
import { Bootstrap, hasPartialData } from './bootstrap.ts';
import type {
  Durability,
  GossipEffect,
  Instant,
  MemoryInput,
  Store,
  StoreInput,
  Synced,
  SyncResult,
  Validator,
} from './contract.ts';
import { Download } from './download.ts';
import { Effects } from './effects.ts';
import { ClockVotes } from './expiry-clock.ts';
import { firstOpening } from './gates.ts';
import { announce, loadMembers, receiveHandshake, register } from './handshake.ts';
import { Maintenance } from './maintenance.ts';
import { Membership, type MembershipOptions, type MembershipView } from './membership.ts';
import { Peers } from './peers.ts';
import { protocolNames } from './protocol.ts';
import { RecordCheck } from './record-check.ts';
import { Repairs } from './repair.ts';
import { reinstate, replace } from './replacement.ts';
import { type RoundOptions, Rounds } from './rounds.ts';
import {
  answerRequest,
  pruneSessions,
  REJECTED,
  receivePush,
  receiveResponse,
  type Sessions,
  startSync,
} from './session.ts';
import { setAside } from './set-aside.ts';
import { DriftLog } from './settings-drift.ts';
import { VectorCodecs } from './vector-codec.ts';

/** `peers` are URLs. */
export interface GossipOptions extends RoundOptions, MembershipOptions {
  readonly digestKey: DigestKey;
  readonly page: DeltaLimits;
  /** For a new node, while this one has no clients that a large delta would delay. */
  readonly bulkPage?: DeltaLimits;
  /** How long tombstones are kept. The clock of a peer that is silent for longer is ignored. */
  readonly tombstoneTtlMs?: number;
  /** Default: `replicated`. */
  readonly durability?: Durability;
}

/** What the application provides. `seed` is any 32 bits, so that nodes do not run in lockstep. */
export interface GossipParts {
  readonly schema: Schema;
  readonly validator: Validator;
  readonly sha256: (text: string) => Uint8Array;
  readonly seed: number;
}

export class Gossip {
  readonly hash: KeyedHash;
  readonly check: RecordCheck;
  // Views of the state. Only `step` changes it.
  readonly membership: MembershipView;
  readonly rounds: Pick<Rounds, 'seenBy' | 'isReachable' | 'isAnswering' | 'live'>;
  readonly peers: Pick<
    Peers,
    'statusOf' | 'isLegacy' | 'canCall' | 'blocked' | 'isAvailable' | 'syncedMonoMs'
  >;
  readonly acknowledgements: Pick<Acknowledgements, 'mustWait'>;
  readonly #acks: Acknowledgements;
  readonly #membership: Membership;
  readonly #rounds: Rounds;
  readonly #peers: Peers;
  readonly #sessions: Sessions;
  readonly #bootstrap: Bootstrap;
  readonly #download: Download;
  readonly #maintenance: Maintenance;
  readonly #votes: ClockVotes;
  /** Peers whose first sync is complete but not logged yet. */
  readonly #firstContacts = new Set<string>();
  readonly #driftLog = new DriftLog();
  #quietFromMs = 0;
  #hasServed = false;
  #recordsSetAside = 0;
  /** Log lines that the next `flush` returns. */
  readonly #lines = new Effects();

  constructor(options: GossipOptions, { schema, validator, sha256, seed }: GossipParts) {
    const { page, bulkPage = page, fanOut, intervalMs, durability = 'replicated' } = options;
    const hash = (this.hash = keyedHash(options.digestKey, sha256));
    const membership = new Membership(options, ~seed);
    this.membership = this.#membership = membership;
    this.rounds = this.#rounds = new Rounds({ peers: [], intervalMs, fanOut }, seed);
    this.peers = this.#peers = new Peers(membership, this.#rounds);
    this.#acks = new Acknowledgements(durability, membership, this.#rounds, this.#peers);
    this.acknowledgements = this.#acks;
    this.#bootstrap = new Bootstrap(schema, intervalMs);
    const download = (this.#download = new Download(membership, this.#rounds));
    const check = (this.check = new RecordCheck(schema, validator, membership));
    const repairs = new Repairs(hash, membership, this.#rounds);
    this.#maintenance = new Maintenance(hash, intervalMs, repairs);
    this.#votes = new ClockVotes(options.tombstoneTtlMs ?? LIMITS.tombstoneTtlMs);
    this.#sessions = {
      ...{ hash, check, repairs, download, sha256, membership, fanOut, limits: page },
      bulkLimits: (wallMs) => (wallMs < this.#quietFromMs ? page : bulkPage),
      codecs: new VectorCodecs(protocolNames(membership.announcements.own.protocol)),
      lastRequestWasFullSync: new Set(),
      clocks: new Map(),
    };
  }

  /** When the next `tick` is due. */
  get nextMonoMs(): number {
    return Math.min(
      this.#membership.isPassive ? Number.POSITIVE_INFINITY : this.#rounds.nextMonoMs,
      this.#membership.handshakes.nextMonoMs,
      this.#peers.barrier.nextMonoMs,
      this.#bootstrap.nextMonoMs,
      this.#download.nextMonoMs,
      this.#acks.nextMonoMs,
    );
  }

  /** How many invalid records this process has set aside. */
  get recordsSetAside(): number {
    return this.#recordsSetAside;
  }

  /** The key of the next barrier, as `barrier-passed` will report it. */
  get nextBarrier(): RecordKey {
    return this.#peers.barrier.nextKey;
  }

  /** Whether the initial sync has a source to download from. */
  get isDownloading(): boolean {
    return this.#download.isActive;
  }

  /** What the initial sync still waits for; undefined once it is over, which is final. */
  awaited({ replica, now }: Instant): string | undefined {
    const progress = this.#download.progress;
    if (progress !== undefined) return progress;
    const isPartial = hasPartialData(replica);
    return this.#bootstrap.knowsEnough(
      replica.isEstablished,
      this.#membership,
      now.monoMs,
      isPartial,
    )
      ? undefined
      : this.#bootstrap.waitsFor(isPartial);
  }

  /** A time (Unix ms) that has passed on every clock in the cluster; undefined if none is known. */
  agreedMs(ownMs: number, monoMs: number): number | undefined {
    // A configured peer that has never answered may be the one with the right clock.
    const { peers, unknownUrls } = this.#membership;
    return this.#votes.agreedMs(ownMs, [...peers, ...unknownUrls], monoMs);
  }

  /** A peer's wall clock, Unix ms, if a sync with it has completed since this monotonic time. */
  clockOf(peer: string, sinceMonoMs: number): number | undefined {
    const clock = this.#sessions.clocks.get(peer);
    return clock && clock.monoMs >= sinceMonoMs ? clock.wallMs : undefined;
  }

  step(node: Instant, input: MemoryInput): readonly GossipEffect[];
  step(store: Store, input: MemoryInput | StoreInput): readonly GossipEffect[];
  step(node: Instant, input: MemoryInput | StoreInput): readonly GossipEffect[] {
    const out = new Effects();
    const { monoMs } = node.now;
    switch (input.kind) {
      case 'tick':
        this.#tick(node, out);
        break;
      case 'flush':
        this.#flush(node, out);
        break;
      case 'committed':
        this.#committed(node, input.records, input.isMerge, out);
        break;
      case 'synced':
        this.#synced(node, input, out);
        break;
      case 'hold':
        this.#acks.hold(input.request, input.dots, monoMs, out);
        break;
      case 'configure':
        this.#membership.configure(input.peers);
        break;
      case 'settings':
        this.#membership.announcements.configure(input.settings, input.label);
        break;
      case 'members-loaded':
        this.#membership.markLoaded();
        this.#bootstrap.loaded(this.#membership, monoMs);
        break;
      case 'identified':
        this.#membership.met(input.url, input.descriptor, monoMs);
        break;
      case 'rotated':
        this.#membership.renew(input.descriptor);
        break;
      case 'heard':
        this.#noteContact(input.peer, false, monoMs, out);
        this.#peers.noteContact(input.peer, monoMs);
        break;
      case 'unresponsive':
        this.#peers.unresponsive(input.peer, monoMs, out);
        break;
      case 'legacy':
        this.#peers.legacy(input.peer);
        break;
      case 'client-request':
        this.#quietFromMs = node.now.wallMs + LIMITS.quietMs;
        break;
      case 'want-barrier':
        this.#peers.barrier.enter();
        break;
      case 'retry-peers':
        this.#rounds.retryUnreachable();
        break;
      default:
        this.#read(node as Store, input, out);
    }
    return out.list;
  }

  #read(store: Store, input: StoreInput, out: Effects): void {
    const { replica, now } = store;
    const membership = this.#membership;
    switch (input.kind) {
      case 'unreachable':
        // An abandoned sync counts too. Otherwise a peer whose syncs all fail slowly would seem up.
        this.#peers.failed(input.peer, now.monoMs);
        out.commit(replica, { state: stall(replica, input.peer) });
        return;
      case 'handshake-failed':
        membership.missed(input.url, input.reason, now.monoMs);
        this.#bootstrap.missed(now.monoMs);
        return;
      case 'replace':
        // The member may have been heard from since this was queued.
        if (membership.successorOf(input.node) !== input.successor) return;
        replace(store, out, input.node, input.successor);
        return;
      case 'reinstate':
        reinstate(store, out, input.node);
        return;
      case 'load-members':
        loadMembers(store, out, membership, input.afterId);
        return;
      case 'announce':
        announce(store, out, membership.self);
        return;
      case 'publish':
        membership.announcements.publish(store, out);
        return;
      case 'retract':
        membership.announcements.retract(store, out, input.peer, input.protocol);
        return;
      case 'register':
        register(store, out, input.descriptor);
        return;
      case 'rotate':
        announce(store, out, input.descriptor, input.by);
        out.afterCommit({ kind: 'rotated', descriptor: input.descriptor });
        return;
      case 'establish':
        out.commit(replica, { state: { ...replica, isEstablished: true } });
        return;
      case 'scrub':
        this.#maintenance.scrub(store, out);
        return;
      case 'set-aside':
        if (setAside(store, out, this.#sessions, input.key)) this.#recordsSetAside++;
        return;
      case 'adopt-orphans':
        this.#maintenance.adoptOrphans(store, out);
        return;
      case 'piggyback-start': {
        const encoder = this.#sessions.codecs.of(input.peer).encoder(this.#sessions.sha256);
        out.push({
          kind: 'piggyback',
          body: encodeRequest(syncRequest(replica), encoder),
        });
        return;
      }
      default:
        // A removed node stops gossiping, even with messages in flight.
        if (!membership.isRemoved) this.#message(store, input, out);
    }
  }

  #message(store: Store, input: Message, out: Effects): void {
    const sessions = this.#sessions;
    if (input.kind === 'handshake') {
      receiveHandshake(store, out, this.#membership, input.url, input.descriptor);
      return;
    }
    if (input.kind === 'sync') {
      assert(input.peer !== this.#membership.self.node, 'a node never syncs with itself');
      startSync(store, out, sessions, input);
      return;
    }
    const { from: peer } = input;
    // The response to an abandoned sync is merged, but does not end the one in flight.
    const endsSync =
      input.kind === 'sync-response' && !this.#rounds.isAbandoned(peer, input.requestMonoMs);
    const isRemoved = this.#membership.removed.has(peer);
    // The response to a removal notice is not merged, but it does end that sync.
    if (isRemoved && !endsSync) return;
    const result = isRemoved ? REJECTED : this.#receive(store, input, out);
    if (result.followUp === 'reject') out.log('warn', 'rejected invalid data from peer', { peer });
    const isReversed = 'isReversed' in input && input.isReversed === true;
    const isIncoming = input.kind === 'sync-request' || input.kind === 'piggyback-request';
    out.afterCommit({ kind: 'synced', peer, endsSync, isReversed, isIncoming, result });
  }

  #receive(store: Store, input: Extract<Message, { from: string }>, out: Effects): SyncResult {
    const [sessions, peer] = [this.#sessions, input.from];
    switch (input.kind) {
      case 'sync-response':
      case 'piggyback-response':
        return receiveResponse(store, out, sessions, peer, input.page);
      case 'piggyback-request': {
        const answered = answerRequest(store, out, sessions, peer, input.ask, input.limits);
        out.push({ kind: 'piggyback', body: answered.reply ?? null });
        return answered;
      }
      case 'sync-request': {
        const { exchange, ask, push } = input;
        if (push === null) this.#rounds.called(peer, store.now.monoMs);
        const { reply, ...result } =
          push === null
            ? answerRequest(store, out, sessions, peer, ask)
            : receivePush(store, out, sessions, peer, push);
        if (reply !== undefined) out.push({ kind: 'reply', exchange, page: reply });
        // The push is committed first, and the response is built from the state after it.
        else if (result.followUp === 'rest')
          out.push({ kind: 'queue', input: { ...input, push: null } });
        return result;
      }
      default:
        return unreachable(input);
    }
  }

  #tick(node: Instant, out: Effects): void {
    const {
      replica,
      now: { monoMs },
    } = node;
    const [membership, vector] = [this.#membership, vectorOf(replica)];
    this.#download.check(node, out);
    const isSynced = this.awaited(node) === undefined;
    this.#bootstrap.looked(monoMs);
    const serves = isSynced && !membership.isRemoved;
    this.#logFirstContacts(node);
    if (serves && !this.#hasServed) this.#lines.log('info', 'node is ready to serve requests');
    this.#hasServed = serves;
    this.#peers.watchClock(node.now);
    const reason = this.#rounds.isRoundDue(monoMs) ? 'round' : 'news';
    const due = membership.isPassive ? [] : this.#rounds.due(monoMs, vector);
    for (const peer of due) this.#peers.sync(peer, out, reason);
    if (isSynced && !replica.isEstablished)
      out.push({ kind: 'queue', input: { kind: 'establish' } });
    this.#maintenance.tick(replica, monoMs, out);
    for (const url of membership.handshakes.due(monoMs, vector))
      out.push({ kind: 'send-handshake', url });
  }

  #flush(node: Instant, out: Effects): void {
    const { monoMs } = node.now;
    const membership = this.#membership;
    const news = membership.takeNews();
    if (news.length > 0) {
      this.#rounds.keep(membership.peers);
      this.#bootstrap.keep(membership.peers);
      pruneSessions(this.#sessions);
      this.#peers.prune();
      this.#acks.prune();
    }
    this.#logFirstContacts(node);
    out.push(...news, ...this.#lines.list.splice(0));
    for (const { descriptor, url } of membership.removalNotices.takeDue()) {
      const peer = descriptor.node;
      out.push({
        kind: 'queue',
        input: { kind: 'sync', peer, url, seen: null, reason: 'removal' },
      });
    }
    this.#driftLog.update(membership, out);
    const opening = firstOpening(membership);
    if (opening !== undefined && node.unready === undefined) membership.announcements.open(opening);
    if (membership.isLoaded && membership.announcements.takeDue(monoMs))
      out.push({ kind: 'queue', input: { kind: 'publish' } });
    this.#peers.startBarrier(monoMs, out);
    this.#acks.flush(monoMs, out);
    const ended = this.#peers.barrier.takeEnded(monoMs);
    if (ended === undefined) return;
    for (const peer of ended.late)
      this.#lines.log('warn', 'slow peer is delaying requests', { peer });
    out.push({ kind: 'barrier-passed', key: ended.key, coverage: ended.coverage });
  }

  #committed(
    { replica, now }: Instant,
    records: readonly Record[],
    isMerge: boolean,
    out: Effects,
  ): void {
    for (const record of records) if (record.kind === 'node') this.#membership.observe(record);
    if (this.#membership.takeMisrepresentation())
      out.push({ kind: 'queue', input: { kind: 'announce' } });
    // A peer pushes its own writes to everyone, unless rounds skip peers.
    const passesOn = !isMerge || this.#sessions.fanOut > 0;
    if (records.some(({ dot }) => passesOn || dot.origin === replica.origin))
      this.#rounds.hurry(now.monoMs);
  }

  #synced(node: Instant, synced: Synced, out: Effects): void {
    const { monoMs } = node.now;
    const { peer, endsSync, isReversed, result } = synced;
    const { followUp, clockMs, gain } = result;
    if (isReversed && endsSync) out.mark('a sync was reversed');
    if (followUp === 'again' || followUp === 'rest') this.#votes.record(peer, clockMs, monoMs);
    const before = this.#peers.statusOf(peer).origin;
    if (before !== undefined && before !== (result.origin ?? before))
      this.#membership.restarted(peer);
    this.#noteContact(peer, endsSync && !isReversed, monoMs, out);
    if (endsSync && gain?.isEstablished && !this.#bootstrap.isOver)
      this.#download.received(node, peer, out);
    this.#download.check(node, out);
    this.#peers.synced(this.#throttled(node, synced), monoMs, out);
    this.#acks.noteContact(peer, endsSync, result.stored, out);
    if (gain === undefined) return;
    this.#bootstrap.noteReceived(gain.kinds);
    if (gain.isComplete && endsSync && this.#bootstrap.met(peer, gain.isEstablished, monoMs))
      this.#firstContacts.add(peer);
  }

  /** No vector covers an unfinished download, so new nodes would resend all of it in every round. */
  #throttled({ replica }: Instant, synced: Synced): Synced {
    const { peer, result } = synced;
    const isRepeat =
      result.gain?.isEstablished === false &&
      this.#bootstrap.hasExhausted(peer) &&
      hasPartialData(replica);
    return isRepeat ? { ...synced, result: { ...result, followUp: 'rest' } } : synced;
  }

  /** Operators take this log line to mean that the node is ready, so it waits until that is true. */
  #logFirstContacts(node: Instant): void {
    if (this.#firstContacts.size === 0 || (this.awaited(node) ?? node.unready) !== undefined)
      return;
    const membership = this.#membership;
    for (const peer of this.#firstContacts) {
      if (!membership.members.has(peer)) continue;
      this.#lines.log('info', 'first-contact merge complete', {
        peer: membership.urlOf(peer),
        ...this.#bootstrap.counts,
        cluster_nodes: membership.present.length + 1,
      });
    }
    this.#firstContacts.clear();
  }

  /** A message shows that its sender is alive, and may show that its predecessor is not. */
  #noteContact(peer: string, isAtItsUrl: boolean, monoMs: number, out: Effects): void {
    const membership = this.#membership;
    if (membership.replaced.has(peer))
      out.push({ kind: 'queue', input: { kind: 'reinstate', node: peer } });
    membership.noteContact(peer, monoMs, isAtItsUrl ? membership.urlOf(peer) : undefined);
    const silenceMs = LIMITS.silentTurns * this.#rounds.rotationMs;
    for (const node of membership.overdue(peer, monoMs, silenceMs))
      out.push({ kind: 'queue', input: { kind: 'replace', node, successor: peer } });
  }
}

/** The inputs that are traffic with a peer. */
type Message = Extract<StoreInput, { kind: 'sync' | 'handshake' } | { from: string }>;
