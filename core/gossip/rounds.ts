// Decides when to sync with which peers. Every interval, with jitter, a round picks `fanOut` peers
// in shuffled rotation. Soon after a write, the peers that seem to lack it follow. An unreachable
// peer may just be starting, so it is retried with exponential back-off, and at once when it is
// heard from. This also tracks the last known version vector of each peer.
// Invariant: at most one request per peer is in flight, and every peer has a turn in each rotation.

import { coversAll, type VersionVector } from '../crdt/version-vector.ts';
import { assert } from '../lib/assert.ts';
import { LIMITS } from '../lib/limits.ts';

export interface RoundOptions {
  readonly peers: readonly string[];
  readonly intervalMs: number;
  /** Peers per round; 0 means all. */
  readonly fanOut: number;
}

/**
 * A sync carries records both ways, so only one of two busy nodes has to call. The other waits this
 * much longer than the pace for the next call before it makes its own.
 */
export const CALL_GRACE_MS = 50;
/** A request with no outcome after this long is abandoned, as after a pause or a disk hang. */
const TIMEOUT_MS = 30_000;

interface Peer {
  readonly failures: number;
  /** Its last response was rejected, so a request from it does not end the back-off. */
  readonly isRefused: boolean;
  /** When the back-off ends and the failed request is retried. */
  readonly againMonoMs: number | undefined;
  /** When the request in flight was sent, if there is one. */
  readonly requestMonoMs: number | undefined;
  /** A write happened while a request was in flight, so sync again soon. */
  readonly isBehind: boolean;
  /** Its last known version vector; undefined until this process has received one. */
  readonly seen: VersionVector | undefined;
  /** When its last request or response arrived, if any. */
  readonly lastContactMonoMs: number | undefined;
  /** When its current run of failures began. */
  readonly goneMonoMs: number | undefined;
  /** It called us between our last two requests, and both failed. */
  readonly isOneWay?: boolean;
}

const FRESH: Peer = {
  failures: 0,
  isRefused: false,
  againMonoMs: undefined,
  requestMonoMs: undefined,
  isBehind: false,
  seen: undefined,
  lastContactMonoMs: undefined,
  goneMonoMs: undefined,
};

export class Rounds {
  readonly #options: RoundOptions;
  readonly #peers = new Map<string, Peer>();
  #rotation: string[] = [];
  #random: number;
  #nextMonoMs = 0;
  #hurriedMonoMs = Number.POSITIVE_INFINITY;
  /** When the next push would be due if all earlier ones had kept the steady pace. */
  #pacedMonoMs = 0;
  /** The deadline for each peer's next call, and the peers for whose call we hold back a push. */
  readonly #callsMonoMs = new Map<string, number>();
  readonly #awaited = new Set<string>();
  #only: readonly string[] | undefined;

  /** `seed` is any 32 bits, so that nodes do not run in lockstep. */
  constructor(options: RoundOptions, seed: number) {
    assert(options.intervalMs > 0, 'rounds have an interval');
    this.#options = options;
    this.#random = seed >>> 0;
    for (const peer of options.peers) this.#peers.set(peer, FRESH);
  }

  get nextMonoMs(): number {
    if (this.#peers.size === 0) return Number.POSITIVE_INFINITY;
    let nextMonoMs = Math.min(this.#nextMonoMs, this.#hurriedMonoMs);
    for (const [name, { againMonoMs }] of this.#peers) {
      if (againMonoMs !== undefined && this.#isAllowed(name))
        nextMonoMs = Math.min(nextMonoMs, againMonoMs);
    }
    for (const name of this.#awaited)
      nextMonoMs = Math.min(nextMonoMs, this.#callsMonoMs.get(name)!);
    return nextMonoMs;
  }

  get peers(): readonly string[] {
    return [...this.#peers.keys()];
  }

  /** A peer's last known version vector. */
  seenBy(name: string): VersionVector | undefined {
    return this.#peers.get(name)?.seen;
  }

  /**
   * Notes a request or response from a peer, and its vector if that was included. An unreachable
   * peer is retried at once, unless its last response was rejected.
   */
  noteContact(name: string, monoMs: number, seen: VersionVector | undefined): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    const { isRefused, againMonoMs } = peer;
    const isBackingOff = isRefused && againMonoMs !== undefined && monoMs < againMonoMs;
    const back = { failures: 0, isRefused: false, againMonoMs: againMonoMs && monoMs };
    const updated = { ...peer, seen: seen ?? peer.seen, lastContactMonoMs: monoMs };
    this.#peers.set(name, isBackingOff ? updated : { ...updated, ...back });
  }

  /**
   * Notes any message from a peer, valid or not. A peer whose response was rejected keeps its
   * growing back-off.
   */
  arrived(name: string, monoMs: number): void {
    const peer = this.#peers.get(name);
    if (peer?.isRefused) this.#peers.set(name, { ...peer, lastContactMonoMs: monoMs });
    else this.noteContact(name, monoMs, undefined);
  }

  /** Notes that a peer called us, and was sent what it lacked. */
  called(name: string, monoMs: number): void {
    if (this.#peers.has(name))
      this.#callsMonoMs.set(name, monoMs + LIMITS.pushPaceMs + CALL_GRACE_MS);
  }

  /** Retries all unreachable peers at once, because something suggests that they are back. */
  retryUnreachable(): void {
    for (const [name, peer] of this.#peers) {
      this.#peers.set(name, { ...peer, failures: 0, againMonoMs: peer.againMonoMs && 0 });
    }
  }

  /** How long it takes until every peer has had a turn. */
  get rotationMs(): number {
    const { intervalMs, fanOut } = this.#options;
    return intervalMs * (fanOut === 0 ? 1 : Math.ceil(this.#peers.size / fanOut));
  }

  /** The peers that were heard from recently. */
  live(monoMs: number): readonly string[] {
    const sinceMonoMs = monoMs - LIMITS.liveTurns * this.rotationMs;
    const isLive = ({ lastContactMonoMs }: Peer): boolean => {
      return lastContactMonoMs !== undefined && lastContactMonoMs >= sinceMonoMs;
    };
    return [...this.#peers].filter(([, peer]) => isLive(peer)).map(([name]) => name);
  }

  /** Replaces the set of peers, keeping the state of those that stay. A new one starts a round. */
  keep(names: readonly string[]): void {
    const wanted = new Set(names);
    if (names.some((name) => !this.#peers.has(name))) this.#nextMonoMs = 0;
    for (const known of [this.#peers, this.#callsMonoMs, this.#awaited]) {
      for (const name of known.keys()) if (!wanted.has(name)) known.delete(name);
    }
    for (const name of wanted) if (!this.#peers.has(name)) this.#peers.set(name, FRESH);
    this.#rotation = this.#rotation.filter((name) => wanted.has(name));
  }

  /** Allows requests to these peers only. Undefined lifts the restriction, and starts a round. */
  restrict(names: readonly string[] | undefined): void {
    this.#only = names;
    if (names === undefined) this.#nextMonoMs = 0;
  }

  #isAllowed(name: string): boolean {
    return this.#only?.includes(name) ?? true;
  }

  /** True if a peer is answering, or has been heard from since the last request failed. */
  isReachable(name: string): boolean {
    return this.#peers.get(name)?.failures === 0;
  }

  /** True if the last request to a peer did not fail. Its own calls prove nothing about ours. */
  isAnswering(name: string): boolean {
    return this.#peers.has(name) && this.#peers.get(name)!.goneMonoMs === undefined;
  }

  /** Whether a peer keeps calling this node, although our requests to it get no response. */
  onlyCallsUs(name: string, monoMs: number): boolean {
    if (!this.live(monoMs).includes(name)) return false;
    const {
      isRefused,
      lastContactMonoMs,
      goneMonoMs = Number.POSITIVE_INFINITY,
    } = this.#peers.get(name)!;
    // A node that shuts down also makes its last calls after it has stopped listening.
    return !isRefused && lastContactMonoMs! > goneMonoMs + LIMITS.directSyncMs;
  }

  /** Whether to wait for a peer. On a lasting one-way link, its calls do not mean that it is back. */
  mayAnswer(name: string, monoMs: number): boolean {
    if (!this.isReachable(name)) return false;
    return !this.#peers.get(name)!.isOneWay || this.goneMs(name, monoMs) < LIMITS.recentlyGoneMs;
  }

  /** How long an unreachable peer has been failing. */
  goneMs(name: string, monoMs: number): number {
    return monoMs - this.#peers.get(name)!.goneMonoMs!;
  }

  /** Whether a regular round is due. */
  isRoundDue(monoMs: number): boolean {
    return monoMs >= this.#nextMonoMs && this.#peers.size > 0;
  }

  /** The peers to sync with now. `vector` is this node's version vector. */
  due(monoMs: number, vector: VersionVector): readonly string[] {
    const again = [...this.#peers].flatMap(([name, { againMonoMs = Number.POSITIVE_INFINITY }]) => {
      return monoMs >= againMonoMs && this.beginRequest(name, monoMs) ? [name] : [];
    });
    return [...again, ...this.#inTurn(monoMs, vector), ...this.#overdue(monoMs, vector)];
  }

  /** The peers whose expected call did not come. */
  #overdue(monoMs: number, vector: VersionVector): readonly string[] {
    return [...this.#awaited].filter((name) => {
      if (monoMs < this.#callsMonoMs.get(name)!) return false;
      this.#awaited.delete(name);
      return !this.#covers(name, vector) && this.#beginOrDefer(name, monoMs);
    });
  }

  /** The peers of a round that is due, or else those that lack a write. */
  #inTurn(monoMs: number, vector: VersionVector): readonly string[] {
    const { intervalMs, fanOut } = this.#options;
    const count = fanOut === 0 ? this.#peers.size : Math.min(fanOut, this.#peers.size);
    const behind = monoMs >= this.#hurriedMonoMs ? this.#behind(monoMs, vector) : [];
    if (this.isRoundDue(monoMs)) {
      this.#nextMonoMs = monoMs + intervalMs - this.#draw(Math.ceil(intervalMs / 5));
      return this.#take(count).filter((peer) => {
        return behind.includes(peer)
          ? this.#beginOrDefer(peer, monoMs)
          : this.beginRequest(peer, monoMs);
      });
    }
    return behind.slice(0, count).filter((name) => this.#beginOrDefer(name, monoMs));
  }

  /** Marks a request as in flight. Returns false if one already is, or none may be sent now. */
  beginRequest(name: string, monoMs: number): boolean {
    const peer = this.#peers.get(name);
    if (peer === undefined || !this.#isAllowed(name)) return false;
    const { requestMonoMs, againMonoMs = monoMs } = peer;
    if (monoMs < againMonoMs) return false;
    if (requestMonoMs !== undefined && monoMs - requestMonoMs < TIMEOUT_MS) return false;
    this.#peers.set(name, { ...peer, requestMonoMs: monoMs, againMonoMs: undefined });
    return true;
  }

  /** When the request in flight began, if there is one. */
  requestMonoMsOf(name: string): number | undefined {
    return this.#peers.get(name)?.requestMonoMs;
  }

  /** Whether this request is no longer the one in flight. False for notices and former peers. */
  isAbandoned(name: string, requestMonoMs: number | undefined): boolean {
    if (requestMonoMs === undefined || !this.#peers.has(name)) return false;
    return requestMonoMs !== this.requestMonoMsOf(name);
  }

  /** Notes the response to the request in flight. */
  answered(name: string, monoMs: number): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    this.#peers.set(name, { ...FRESH, seen: peer.seen, lastContactMonoMs: monoMs });
    if (!peer.isBehind) return;
    // Its push was due while this request was in flight, so it does not wait for the pace.
    this.#hurriedMonoMs = Math.min(this.#hurriedMonoMs, monoMs + LIMITS.pushDelayMs);
  }

  /**
   * Notes a failed request, and backs off until the peer is heard from. After a rejected response
   * the back-off is longer and never cut short, or two nodes that reject each other would spin.
   */
  failed(name: string, monoMs: number, isRefused: boolean = false): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    const failures = peer.failures + 1;
    const { intervalMs } = this.#options;
    const firstMs = isRefused ? intervalMs : LIMITS.firstBackOffMs;
    const pauseMs = Math.min(firstMs * 2 ** (failures - 1), LIMITS.backOffIntervals * intervalMs);
    const againMonoMs = monoMs + pauseMs - this.#draw(Math.ceil(pauseMs / 4));
    const { seen, lastContactMonoMs, goneMonoMs = monoMs } = peer;
    const isOneWay = failures === 1 && (lastContactMonoMs ?? goneMonoMs) > goneMonoMs;
    const known = { seen, lastContactMonoMs, goneMonoMs, isOneWay };
    this.#peers.set(name, { ...FRESH, failures, isRefused, againMonoMs, ...known });
  }

  /** Schedules a push after a local write. */
  hurry(monoMs: number): void {
    const soonMonoMs = Math.max(
      monoMs + LIMITS.pushDelayMs,
      this.#pacedMonoMs - LIMITS.pushBurst * LIMITS.pushPaceMs,
    );
    this.#hurriedMonoMs = Math.min(this.#hurriedMonoMs, soonMonoMs);
  }

  /** The peers to push to now. */
  #behind(monoMs: number, vector: VersionVector): readonly string[] {
    this.#hurriedMonoMs = Number.POSITIVE_INFINITY;
    // A push that makes up for a slow response delays the next one no more than any other does.
    const latestMonoMs = monoMs + LIMITS.pushBurst * LIMITS.pushPaceMs;
    this.#pacedMonoMs =
      Math.min(Math.max(this.#pacedMonoMs, monoMs), latestMonoMs) + LIMITS.pushPaceMs;
    const isSteady = this.#pacedMonoMs > latestMonoMs + LIMITS.pushPaceMs / 2;
    this.#awaited.clear();
    return this.#shuffled().filter((name) => {
      if (this.#covers(name, vector)) return false;
      const isAwaited = isSteady && monoMs < (this.#callsMonoMs.get(name) ?? 0);
      if (isAwaited) this.#awaited.add(name);
      return !isAwaited;
    });
  }

  #covers(name: string, vector: VersionVector): boolean {
    const seen = this.#peers.get(name)?.seen;
    return seen !== undefined && coversAll(seen, vector);
  }

  #beginOrDefer(name: string, monoMs: number): boolean {
    if (this.beginRequest(name, monoMs)) return true;
    const peer = this.#peers.get(name)!;
    if (peer.requestMonoMs !== undefined) this.#peers.set(name, { ...peer, isBehind: true });
    return false;
  }

  /** The next peers of the rotation, which is reshuffled whenever it runs out. */
  #take(count: number): readonly string[] {
    const taken: string[] = [];
    while (taken.length < count) {
      if (this.#rotation.length === 0) this.#rotation = this.#shuffled();
      const next = this.#rotation.pop()!;
      if (taken.includes(next)) break;
      taken.push(next);
    }
    return taken;
  }

  #shuffled(): string[] {
    const names = [...this.#peers.keys()];
    for (let i = names.length - 1; i > 0; i--) {
      const j = this.#draw(i + 1);
      [names[i], names[j]] = [names[j]!, names[i]!];
    }
    return names;
  }

  /** A pseudorandom integer below `bound` (mulberry32). */
  #draw(bound: number): number {
    this.#random = (this.#random + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(this.#random ^ (this.#random >>> 15), this.#random | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) % bound;
  }
}
