// Decides when to sync with which peers. Every interval, with jitter, a round picks `fanOut` peers
// in shuffled rotation. Soon after a write, the peers that seem to lack it follow. An unreachable
// peer may just be starting, so it is retried with exponential back-off, and at once when it is
// heard from.
// Invariant: every peer has a turn in each rotation, and an unreachable one in each interval.
// Never here: whether a peer is up (link.ts).

import { coversAll, type VersionVector } from '../../crdt/version-vector.ts';
import { assert } from '../../lib/assert.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { Link } from './link.ts';
import { Links } from './links.ts';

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

export class Rounds {
  readonly #options: RoundOptions;
  readonly links: Links;
  #rotation: Link[] = [];
  #random: number;
  #nextMonoMs = 0;
  #pushMonoMs = Number.POSITIVE_INFINITY;
  /** When the next push would be due if all earlier ones had kept the steady pace. */
  #pacedMonoMs = 0;
  /** The peers whose push is held back, because they are about to call. */
  #heldBack: Link[] = [];
  #only: readonly string[] | undefined;

  /** `seed` is any 32 bits, so that nodes do not run in lockstep. */
  constructor(options: RoundOptions, seed: number) {
    assert(options.intervalMs > 0, 'the gossip interval must be positive');
    this.#options = options;
    this.#random = seed >>> 0;
    this.links = new Links(options.intervalMs, options.fanOut);
    this.links.activateOnly(options.peers);
  }

  get nextMonoMs(): number {
    if (this.links.active.length === 0) return Number.POSITIVE_INFINITY;
    let nextMonoMs = Math.min(this.#nextMonoMs, this.#pushMonoMs);
    for (const { peer, retryMonoMs } of this.links.active)
      if (this.#isAllowed(peer)) nextMonoMs = Math.min(nextMonoMs, retryMonoMs);
    for (const link of this.#heldBack) nextMonoMs = Math.min(nextMonoMs, nextCallMonoMs(link));
    return nextMonoMs;
  }

  get peers(): readonly string[] {
    return this.links.active.map(({ peer }) => peer);
  }

  get isRestricted(): boolean {
    return this.#only !== undefined;
  }

  /** Replaces the set of peers, keeping the state of those that stay. A new one starts a round. */
  keep(peers: readonly string[]): void {
    if (this.links.activateOnly(peers)) this.#nextMonoMs = 0;
    const isActive = ({ health }: Link): boolean => health !== 'inactive';
    this.#heldBack = this.#heldBack.filter(isActive);
    this.#rotation = this.#rotation.filter(isActive);
  }

  /** Allows requests to these peers only. Undefined lifts the restriction, and starts a round. */
  restrict(peers: readonly string[] | undefined): void {
    this.#only = peers;
    if (peers === undefined) this.#nextMonoMs = 0;
  }

  #isAllowed(peer: string): boolean {
    return this.#only?.includes(peer) ?? true;
  }

  isRoundDue(monoMs: number): boolean {
    return monoMs >= this.#nextMonoMs && this.links.active.length > 0;
  }

  /** The peers to sync with now. `vector` is this node's version vector. */
  due(monoMs: number, vector: VersionVector): readonly string[] {
    const retries = this.links.active.filter(({ peer, retryMonoMs }) => {
      return monoMs >= retryMonoMs && this.beginRequest(peer, monoMs);
    });
    const due = [...retries, ...this.#inTurn(monoMs, vector), ...this.#overdue(monoMs, vector)];
    assert(this.nextMonoMs > monoMs, 'a tick must start every round, push or retry that is due');
    return due.map(({ peer }) => peer);
  }

  /** The peers whose expected call did not come. */
  #overdue(monoMs: number, vector: VersionVector): readonly Link[] {
    const overdue = this.#heldBack.filter((link) => monoMs >= nextCallMonoMs(link));
    this.#heldBack = this.#heldBack.filter((link) => !overdue.includes(link));
    return overdue.filter((link) => isBehind(link, vector) && this.#beginOrDefer(link, monoMs));
  }

  /** The peers of a round that is due, or else those that are missing a write. */
  #inTurn(monoMs: number, vector: VersionVector): readonly Link[] {
    const { intervalMs, fanOut } = this.#options;
    const { length } = this.links.active;
    const count = fanOut === 0 ? length : Math.min(fanOut, length);
    const behind = monoMs >= this.#pushMonoMs ? this.#takePushTargets(monoMs, vector) : [];
    if (this.isRoundDue(monoMs)) {
      this.#nextMonoMs = monoMs + intervalMs - this.#draw(Math.ceil(intervalMs / 5));
      return this.#take(count).filter((link) => {
        return behind.includes(link)
          ? this.#beginOrDefer(link, monoMs)
          : this.beginRequest(link.peer, monoMs);
      });
    }
    return behind.slice(0, count).filter((link) => this.#beginOrDefer(link, monoMs));
  }

  /** Marks a request as in flight. Returns false if one already is, or none may be sent now. */
  beginRequest(peer: string, monoMs: number): boolean {
    return this.#isAllowed(peer) && this.links.to(peer).beginRequest(monoMs);
  }

  /** Notes the response to the request in flight. */
  noteResponse(peer: string, monoMs: number): void {
    const link = this.links.to(peer);
    // A deferred push is already late, so it does not wait for the pace.
    if (link.hasDeferredPush)
      this.#pushMonoMs = Math.min(this.#pushMonoMs, monoMs + LIMITS.pushDelayMs);
    link.noteResponse(monoMs);
  }

  /** Notes a failed request, and backs off: for up to an interval, or longer after a rejection. */
  noteFailure(peer: string, monoMs: number, isRejected = false): void {
    const { intervalMs } = this.#options;
    const firstMs = isRejected ? intervalMs : LIMITS.firstBackOffMs;
    const longestMs = isRejected ? LIMITS.backOffIntervals * intervalMs : intervalMs;
    this.links.to(peer).noteFailure(isRejected ? 'rejection' : 'failure', monoMs, (failures) => {
      const pauseMs = Math.min(firstMs * 2 ** (failures - 1), longestMs);
      return monoMs + pauseMs - this.#draw(Math.ceil(pauseMs / 4));
    });
  }

  /** Schedules a push after a local write. */
  schedulePush(monoMs: number): void {
    const soonMonoMs = Math.max(
      monoMs + LIMITS.pushDelayMs,
      this.#pacedMonoMs - LIMITS.pushBurst * LIMITS.pushPaceMs,
    );
    this.#pushMonoMs = Math.min(this.#pushMonoMs, soonMonoMs);
  }

  /** The peers to push to now. */
  #takePushTargets(monoMs: number, vector: VersionVector): readonly Link[] {
    this.#pushMonoMs = Number.POSITIVE_INFINITY;
    // A push that makes up for a slow response delays the next one no more than any other does.
    const latestMonoMs = monoMs + LIMITS.pushBurst * LIMITS.pushPaceMs;
    this.#pacedMonoMs =
      Math.min(Math.max(this.#pacedMonoMs, monoMs), latestMonoMs) + LIMITS.pushPaceMs;
    const isSteady = this.#pacedMonoMs > latestMonoMs + LIMITS.pushPaceMs / 2;
    const behind = this.#shuffled().filter((link) => isBehind(link, vector));
    this.#heldBack = behind.filter((link) => isSteady && monoMs < nextCallMonoMs(link));
    return behind.filter((link) => !this.#heldBack.includes(link));
  }

  #beginOrDefer(link: Link, monoMs: number): boolean {
    if (this.beginRequest(link.peer, monoMs)) return true;
    link.deferPush();
    return false;
  }

  /** The next peers of the rotation, which is reshuffled whenever it runs out. */
  #take(count: number): readonly Link[] {
    const taken: Link[] = [];
    while (taken.length < count) {
      if (this.#rotation.length === 0) this.#rotation = this.#shuffled();
      const next = this.#rotation.pop()!;
      assert(next.health !== 'inactive', 'the rotation must have only active links');
      if (taken.includes(next)) break;
      taken.push(next);
    }
    return taken;
  }

  #shuffled(): Link[] {
    const links = [...this.links.active];
    for (let i = links.length - 1; i > 0; i--) {
      const j = this.#draw(i + 1);
      [links[i], links[j]] = [links[j]!, links[i]!];
    }
    return links;
  }

  /** A pseudorandom integer below `bound` (mulberry32). */
  #draw(bound: number): number {
    this.#random = (this.#random + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(this.#random ^ (this.#random >>> 15), this.#random | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) % bound;
  }
}

function isBehind({ seen }: Link, vector: VersionVector): boolean {
  return seen === undefined || !coversAll(seen, vector);
}

/** When a busy peer should have called again. */
function nextCallMonoMs({ callMonoMs }: Link): number {
  return callMonoMs + LIMITS.pushPaceMs + CALL_GRACE_MS;
}
