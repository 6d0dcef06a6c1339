// What a node in a cluster holds besides records: who belongs to it, when to ask whom, who works on
// what, which members take requests and how many have gone there; and what is due of all that at a
// moment.
// Invariant: everything here is lost with the process, and found again.

import type { Effect, EffectOf } from '../contract/effect.ts';
import type { Input, JobInput } from '../contract/input.ts';
import { LIMITS } from '../contract/limits.ts';
import { type KeyedHash, keyedHash } from '../crdt/digest.ts';
import { type ReplicaState, vectorOf } from '../crdt/replica.ts';
import { EMPTY_VECTOR, type VersionVector } from '../crdt/version-vector.ts';
import { Leases, OWNERSHIP_TTL_MS } from '../lease/leases.ts';
import type { Now } from '../lib/time.ts';
import { Barrier, type Ended } from './barrier.ts';
import { Bootstrap } from './bootstrap.ts';
import { Conflicts } from './conflicts.ts';
import { ClockVotes } from './expiry-clock.ts';
import { Membership, type MembershipOptions } from './membership.ts';
import { type RoundOptions, Rounds } from './rounds.ts';
import type { Exchanged, ExchangeOptions, Exchanging, FollowUp } from './session.ts';
import { VectorCodecs } from './vector-codec.ts';

/** `peers` are URLs. */
export interface GossipOptions extends RoundOptions, ExchangeOptions, MembershipOptions {
  /** For how long a node's claim to a piece of work is good. */
  readonly ownershipTtlMs?: number;
  /** How long deletions are told about; a peer that is silent for longer is not waited for. */
  readonly tombstoneTtlMs?: number;
  /** The own clock does not follow stamps that are further ahead of it than this. */
  readonly clockToleranceMs?: number;
}

/** Rounds after which records that nobody speaks for are made own events. */
const SETTLE_INTERVALS = 8;

type Sha256 = (text: string) => Uint8Array;

/** What an exchange with a peer came to. */
export type PeerResult = Exchanged & {
  readonly name: string;
  /** It has answered our ask. */
  readonly isAnswer: boolean;
};

/** What is known of exchanges with a peer, for operators. */
export interface PeerFacts {
  readonly answeredMonoMs?: number | undefined;
  /** Whether contents agreed, when they could last be compared. */
  readonly agrees?: boolean | undefined;
  /** Under which name it last numbered its events. */
  readonly origin?: string | undefined;
}

const NO_FACTS: PeerFacts = {};

/** What is to be done at a moment. */
export interface Due {
  readonly inputs: readonly Input[];
  readonly effects: readonly Effect[];
}

export class Gossip implements Exchanging, Pick<RoundOptions, 'fanOut'> {
  readonly hash: KeyedHash;
  readonly page: GossipOptions['page'];
  readonly #bulkPage: GossipOptions['page'];
  #quietFromMs = 0;
  readonly fanOut: number;
  readonly membership: Membership;
  readonly rounds: Rounds;
  readonly leases: Leases;
  readonly catchUp: Barrier = new Barrier();
  /** Requests that other nodes have, or are asked about. */
  errands = 0;
  readonly vocabularies: VectorCodecs = new VectorCodecs();
  readonly disputes: Conflicts = new Conflicts();
  readonly tombstoneTtlMs: number;
  readonly #contacts: Bootstrap;
  readonly #settleAfterMs: number;
  #settleAtMonoMs = 0;
  /** Records beyond what was seen, when last looked at. */
  #ahead: VersionVector = EMPTY_VECTOR;
  /** Origins of which nothing has come for a while, and no vector speaks for what did. */
  #stuck: ReadonlySet<string> = new Set();
  /** What the count under way goes up to: each has its own. */
  #counted: VersionVector | undefined;
  #hasServed = false;
  #news: Effect[] = [];
  readonly #facts = new Map<string, PeerFacts>();
  /** Members that take no requests, by the name under which they numbered events then. */
  readonly #older = new Map<string, string | undefined>();
  readonly #silent = new Set<string>();
  readonly #votes: ClockVotes;

  /** `boot`: four bytes of this process, so that nodes do not march in step. */
  constructor(options: GossipOptions, node: string, boot: Uint8Array, sha256: Sha256) {
    const seed = boot.reduce((sum, byte) => (sum * 256 + byte) >>> 0, 0);
    const { page, fanOut, intervalMs, ownershipTtlMs } = options;
    this.hash = keyedHash(options.digestKey, sha256);
    this.page = page;
    this.#bulkPage = options.bulkPage ?? page;
    this.fanOut = fanOut;
    this.membership = new Membership(options, ~seed);
    this.rounds = new Rounds({ peers: [], intervalMs, fanOut }, seed);
    this.tombstoneTtlMs = options.tombstoneTtlMs ?? LIMITS.tombstoneTtlMs;
    this.#contacts = new Bootstrap(intervalMs);
    this.#settleAfterMs = Math.max(SETTLE_INTERVALS * intervalMs, LIMITS.settleAfterMs);
    this.#votes = new ClockVotes(this.tombstoneTtlMs);
    const ttlMs = ownershipTtlMs ?? OWNERSHIP_TTL_MS;
    this.leases = new Leases({ node, ttlMs, stepMs: 2 * intervalMs });
  }

  /** When something is due next. */
  get nextMonoMs(): number {
    const { rounds, membership, leases, catchUp } = this;
    return Math.min(
      membership.isPassive ? Number.POSITIVE_INFINITY : rounds.nextMonoMs,
      membership.handshakes.nextMonoMs,
      leases.nextMonoMs,
      catchUp.nextMonoMs,
      this.#contacts.nextMonoMs,
    );
  }

  /** A client has asked for something. Wall clock, Unix ms. */
  served(wallMs: number): void {
    this.#quietFromMs = wallMs + LIMITS.quietMs;
  }

  bulkPage(wallMs: number): GossipOptions['page'] {
    return wallMs < this.#quietFromMs ? this.page : this.#bulkPage;
  }

  get stuck(): ReadonlySet<string> {
    return this.#stuck;
  }

  /** True when this node knows enough to serve; then it stays so. */
  knowsEnough({ isEstablished }: ReplicaState, monoMs: number): boolean {
    return this.#contacts.knowsEnough(isEstablished, this.membership, monoMs);
  }

  /** Why this node does not know enough to serve. */
  get waitsFor(): string {
    return this.#contacts.waitsFor;
  }

  /** What is due now. */
  due({ wallMs, monoMs }: Now, replica: ReplicaState, sha256: Sha256): Due {
    const { rounds, membership, leases } = this;
    const vector = vectorOf(replica);
    const chores = this.#dueChores(monoMs, replica).map((chore): Input => {
      return { kind: 'job', job: chore, nowMs: wallMs, afterId: '' };
    });
    const isRound = rounds.isRoundDue(monoMs);
    const peers = membership.isPassive ? [] : rounds.due(monoMs, vector);
    const calls = peers.map((peer) => this.call(peer, isRound));
    const lapsed = leases.lapsed(monoMs, { live: rounds.live(monoMs), sha256 });
    const lapses = lapsed.map((record): Input => ({ kind: 'lease-expired', record }));
    const urls = membership.handshakes.due(monoMs, vector);
    return {
      inputs: [...calls, ...lapses, ...chores],
      effects: urls.map((url) => ({ kind: 'send-handshake', url })),
    };
  }

  /** After an exchange: asks on while a peer has more, leaves one alone that misbehaves. */
  followUp(result: PeerResult, monoMs: number): Input | undefined {
    const { rounds } = this;
    const { name, followUp, seen, clockMs, isAnswer } = result;
    if (followUp === 'lost') {
      rounds.heard(name, monoMs, undefined);
      if (isAnswer) this.failed(name, monoMs);
      return undefined;
    }
    if (followUp !== 'refuse') {
      rounds.heard(name, monoMs, seen);
      this.#votes.hear(name, clockMs, monoMs);
    }
    this.#gained(result, monoMs);
    if (isAnswer) this.membership.left(name);
    if (isAnswer && followUp === 'refuse') this.failed(name, monoMs, true);
    const isNewest = !isAnswer || followUp === 'refuse' || this.#answered(name, monoMs, followUp);
    if (followUp !== 'refuse') this.#note(result, monoMs);
    // Also of a node that begins no rounds: who calls it with more than fits one page is asked back.
    const asksOn = followUp === 'ask' || !isNewest;
    return asksOn && rounds.ask(name, monoMs) ? this.call(name) : undefined;
  }

  /** A peer did not answer, or what it answered is refused. */
  failed(peer: string, monoMs: number, isRefused: boolean = false): void {
    this.rounds.failed(peer, monoMs, isRefused);
    this.membership.doubt(peer);
    this.membership.left(peer);
    this.catchUp.failed(peer);
  }

  /** A member does not know what a request handed on is: until it starts anew. */
  noteOlder(peer: string): void {
    this.#older.set(peer, this.factsOf(peer).origin);
  }

  isLegacy(peer: string): boolean {
    return this.#older.has(peer) && this.#older.get(peer) === this.factsOf(peer).origin;
  }

  /** A member has not taken a request, or not answered it: it gets none until it is heard again. */
  noteSilence(peer: string): void {
    this.#silent.add(peer);
  }

  /** Something has come from a member. */
  heard(peer: string, monoMs: number): void {
    this.rounds.arrived(peer, monoMs);
    this.#silent.delete(peer);
  }

  /** Whether requests can be handed on to a member. */
  takesRequests(peer: string): boolean {
    const isThere = this.rounds.isReachable(peer) && !this.#silent.has(peer);
    return isThere && !this.isLegacy(peer);
  }

  /** What became due by what has just happened: farewells, and the asks that requests wait for. */
  dueNow(monoMs: number): readonly Input[] {
    const farewells = this.membership.removalNotices.takeDue().map(({ descriptor, url }): Input => {
      return { kind: 'call', peer: descriptor.node, url, seen: null, isFarewell: true };
    });
    return farewells.length === 0 ? this.#wave(monoMs) : [...farewells, ...this.#wave(monoMs)];
  }

  /** Begins the wave of asks that requests wait for, when it may begin. */
  #wave(monoMs: number): readonly Input[] {
    if (!this.catchUp.mayBegin(monoMs)) return [];
    const { rounds } = this;
    const peers = this.membership.peers.filter((peer) => rounds.isReachable(peer));
    const away = rounds.peers.filter((peer) => !rounds.isReachable(peer));
    const areLongGone = away.every((peer) => rounds.goneMs(peer, monoMs) >= LIMITS.lastWordsMs);
    const circle = away.length === 0 ? 'all' : areLongGone ? 'just gone' : 'reachable';
    const asked = peers.filter((peer) => rounds.ask(peer, monoMs));
    this.catchUp.begin(monoMs, circle, peers, asked);
    return asked.map((peer) => this.call(peer));
  }

  /** Ends the wave that requests wait for, when all have answered or its time is over. */
  endWave(monoMs: number): Ended | undefined {
    const ended = this.catchUp.takeEnded(monoMs);
    for (const peer of ended?.late ?? [])
      this.#log('warn', 'slow peer is delaying requests', { peer });
    return ended;
  }

  factsOf(peer: string): PeerFacts {
    return this.#facts.get(peer) ?? NO_FACTS;
  }

  #note({ name, isAnswer, agrees, origin }: PeerResult, monoMs: number): void {
    if (!this.membership.members.has(name)) return;
    const before = this.factsOf(name);
    this.#facts.set(name, {
      answeredMonoMs: isAnswer ? monoMs : before.answeredMonoMs,
      agrees: agrees ?? before.agrees,
      origin: origin ?? before.origin,
    });
  }

  /** What is new about the members, for the shell; the rounds follow. */
  takeNews(): readonly Effect[] {
    const news = this.membership.takeNews();
    if (news.length > 0) this.rounds.keep(this.membership.peers);
    if (news.length > 0) this.#contacts.keep(this.membership.peers);
    if (news.length > 0) this.vocabularies.keep(this.membership.members);
    for (const peer of this.#facts.keys()) {
      if (news.length === 0 || this.membership.members.has(peer)) continue;
      this.#facts.delete(peer);
      this.#older.delete(peer);
      this.#silent.delete(peer);
    }
    if (this.#news.length === 0) return news;
    const all = [...news, ...this.#news];
    this.#news = [];
    return all;
  }

  /**
   * The moment, Unix ms, that all members agree has passed, the own clock among them; undefined
   * while that is open.
   */
  agreedMs(ownMs: number, monoMs: number): number | undefined {
    // Whoever answers at a configured URL and has never done so may be in the right.
    const absent = this.membership.unidentified;
    return this.#votes.agreedMs(ownMs, [...this.membership.peers, ...absent], monoMs);
  }

  call(peer: string, isRound: boolean = false): Input {
    const url = this.membership.urlOf(peer);
    return { kind: 'call', peer, url, seen: this.rounds.seenBy(peer) ?? null, isRound };
  }

  /** The upkeep that is due. */
  #dueChores(monoMs: number, replica: ReplicaState): readonly JobInput['job'][] {
    const chores: JobInput['job'][] = [];
    const isOpen = this.knowsEnough(replica, monoMs);
    this.#contacts.looked(monoMs);
    const serves = isOpen && !this.membership.isRemoved;
    if (serves && !this.#hasServed) this.#log('info', 'node is ready to serve requests', {});
    this.#hasServed = serves;
    if (isOpen && !replica.isEstablished) chores.push('establish');
    const counted = replica.scrub?.to;
    if (counted !== undefined && counted !== this.#counted) chores.push('count');
    this.#counted = counted;
    if (monoMs < this.#settleAtMonoMs) return chores;
    this.#settleAtMonoMs = monoMs + this.#settleAfterMs;
    const isStuck = ([origin, seq]: readonly [string, number]): boolean => {
      return this.#ahead.get(origin) === seq;
    };
    this.#stuck = new Set([...replica.ahead].filter(isStuck).map(([origin]) => origin));
    this.#ahead = replica.ahead;
    return this.#stuck.size > 0 ? [...chores, 'settle'] : chores;
  }

  #gained({ name, gain, isAnswer }: PeerResult, monoMs: number): void {
    if (gain === undefined) return;
    this.#contacts.brought(gain.kinds);
    if (!gain.isComplete || !isAnswer) return;
    if (!this.#contacts.met(name, gain.isEstablished, monoMs)) return;
    const { membership } = this;
    const fields = {
      peer: membership.urlOf(name),
      ...this.#contacts.counts,
      cluster_nodes: membership.members.size + 1,
    };
    this.#log('info', 'first-contact merge complete', fields);
  }

  #log(level: 'info' | 'warn', message: string, fields: EffectOf<'log'>['fields']): void {
    this.#news.push({ kind: 'log', level, target: 'gossip', message, fields });
  }

  /** False when the answer was older than the wave under way, so that it has to be asked again. */
  #answered(peer: string, monoMs: number, followUp: FollowUp): boolean {
    this.rounds.answered(peer, monoMs);
    return this.catchUp.answered(peer, followUp === 'rest');
  }
}
