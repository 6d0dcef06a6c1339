// When a node asks which peers: a round every interval with jitter, `fanOut` peers in shuffled
// rotation; soon after a write those that seem to lack something. Who does not answer may only be
// starting: it is asked again soon, then after longer and longer pauses, and at once when it is heard.
// Also what each peer was last heard to have seen.
// Invariant: at most one ask per peer is under way, and no peer is left out for longer than a
// rotation.

import { coversAll, type VersionVector } from '../crdt/version-vector.ts';
import { assert } from '../lib/assert.ts';

export interface RoundOptions {
  readonly peers: readonly string[];
  readonly intervalMs: number;
  /** Peers per round; 0 means all. */
  readonly fanOut: number;
}

/** How long after a write peers are told of it: long enough to gather what comes together. */
export const DEBOUNCE_MS = 20;
/** Under steady load they are told this often, which leaves time for all to have it within 300 ms. */
export const CALM_MS = 200;
/**
 * A call carries records both ways, so of two busy nodes only one has to make it. The other waits so
 * long for the next one before it calls itself.
 */
export const AWAITED_MS: number = CALM_MS + 50;
/** So many times they may be told ahead of that pace: the writes of one order are no load yet. */
export const BURST = 4;
/** For how long a peer that did not answer is left alone; each time that it fails again, twice as long. */
const FIRST_PAUSE_MS = 250;
/** Intervals of that at most. */
const MAX_BACK_OFF = 20;
/**
 * An ask without answer or failure after this long is given up. The shell ends each one sooner: the
 * answer to an older ask would count for a later one.
 */
const PATIENCE_MS = 30_000;
/** A peer is live for so many of the rounds in which it has its turn. */
const LIVE_TURNS = 4;

interface Peer {
  readonly failures: number;
  /** Its last answer could not be taken: what it asks makes that no better. */
  readonly isRefused: boolean;
  /** When it is asked again because the last ask failed: not before, and no later. */
  readonly againMonoMs: number | undefined;
  /** When the ask under way was sent; undefined when none is. */
  readonly askedMonoMs: number | undefined;
  /** Something was written while an ask was under way: ask again soon. */
  readonly isBehind: boolean;
  /** What it had seen when it was last heard; undefined before that, in this process. */
  readonly seen: VersionVector | undefined;
  /** When it last answered or asked; undefined when it never did. */
  readonly heardMonoMs: number | undefined;
  /** When the first of the asks failed that it has not answered since. */
  readonly goneMonoMs: number | undefined;
}

const FRESH: Peer = {
  failures: 0,
  isRefused: false,
  againMonoMs: undefined,
  askedMonoMs: undefined,
  isBehind: false,
  seen: undefined,
  heardMonoMs: undefined,
  goneMonoMs: undefined,
};

export class Rounds {
  readonly #options: RoundOptions;
  readonly #peers = new Map<string, Peer>();
  #rotation: string[] = [];
  #random: number;
  #nextMonoMs = 0;
  #hurriedMonoMs = Number.POSITIVE_INFINITY;
  /** When the next telling would be due, had all before it kept the pace. */
  #pacedMonoMs = 0;
  /** Until when the next call of each peer is waited for, and whose is waited for with news. */
  readonly #callsMonoMs = new Map<string, number>();
  readonly #awaited = new Set<string>();

  /** `seed`: any 32 bits, so that nodes do not march in step. */
  constructor(options: RoundOptions, seed: number) {
    assert(options.intervalMs > 0, 'rounds have an interval');
    this.#options = options;
    this.#random = seed >>> 0;
    for (const peer of options.peers) this.#peers.set(peer, FRESH);
  }

  get nextMonoMs(): number {
    if (this.#peers.size === 0) return Number.POSITIVE_INFINITY;
    let nextMonoMs = Math.min(this.#nextMonoMs, this.#hurriedMonoMs);
    for (const { againMonoMs } of this.#peers.values()) {
      if (againMonoMs !== undefined) nextMonoMs = Math.min(nextMonoMs, againMonoMs);
    }
    for (const name of this.#awaited)
      nextMonoMs = Math.min(nextMonoMs, this.#callsMonoMs.get(name)!);
    return nextMonoMs;
  }

  get peers(): readonly string[] {
    return [...this.#peers.keys()];
  }

  /** What a peer was last heard to have seen; undefined when that is not known. */
  seenBy(name: string): VersionVector | undefined {
    return this.#peers.get(name)?.seen;
  }

  /**
   * A peer has asked or answered. If it did not answer before, it is there now, and asked at once;
   * `seen`: what it has seen, if it said so.
   */
  heard(name: string, monoMs: number, seen: VersionVector | undefined): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    const { isRefused, againMonoMs } = peer;
    const isShunned = isRefused && againMonoMs !== undefined && monoMs < againMonoMs;
    const back = { failures: 0, isRefused: false, againMonoMs: againMonoMs && monoMs };
    const heard = { ...peer, seen: seen ?? peer.seen, heardMonoMs: monoMs };
    this.#peers.set(name, isShunned ? heard : { ...heard, ...back });
  }

  /**
   * Something has come from a peer, good or bad: it is there. Whose answer was refused is left alone
   * for longer each time all the same.
   */
  arrived(name: string, monoMs: number): void {
    const peer = this.#peers.get(name);
    if (peer?.isRefused) this.#peers.set(name, { ...peer, heardMonoMs: monoMs });
    else this.heard(name, monoMs, undefined);
  }

  /** A peer has called, and was answered with what it lacked. */
  called(name: string, monoMs: number): void {
    if (this.#peers.has(name)) this.#callsMonoMs.set(name, monoMs + AWAITED_MS);
  }

  /** Something is new: who did not answer may be there by now, and is asked at once. */
  lookAgain(): void {
    for (const [name, peer] of this.#peers) {
      this.#peers.set(name, { ...peer, failures: 0, againMonoMs: peer.againMonoMs && 0 });
    }
  }

  /** The peers heard of lately. */
  live(monoMs: number): readonly string[] {
    const { intervalMs, fanOut } = this.#options;
    const turns = fanOut === 0 ? 1 : Math.ceil(this.#peers.size / fanOut);
    const sinceMonoMs = monoMs - LIVE_TURNS * turns * intervalMs;
    const isLive = ({ heardMonoMs }: Peer): boolean => {
      return heardMonoMs !== undefined && heardMonoMs >= sinceMonoMs;
    };
    return [...this.#peers].filter(([, peer]) => isLive(peer)).map(([name]) => name);
  }

  /**
   * From now on these are the peers; those that stay keep what is known of them. For new ones a round
   * begins at once.
   */
  keep(names: readonly string[]): void {
    const wanted = new Set(names);
    if (names.some((name) => !this.#peers.has(name))) this.#nextMonoMs = 0;
    for (const known of [this.#peers, this.#callsMonoMs, this.#awaited]) {
      for (const name of known.keys()) if (!wanted.has(name)) known.delete(name);
    }
    for (const name of wanted) if (!this.#peers.has(name)) this.#peers.set(name, FRESH);
    this.#rotation = this.#rotation.filter((name) => wanted.has(name));
  }

  /** True for a peer whose last ask did not fail, or that has been heard since. */
  isReachable(name: string): boolean {
    return this.#peers.get(name)?.failures === 0;
  }

  /** For how long a peer that is not reachable has not answered. */
  goneMs(name: string, monoMs: number): number {
    return monoMs - this.#peers.get(name)!.goneMonoMs!;
  }

  /** Whether some peers have their turn, whatever there is to say. */
  isRoundDue(monoMs: number): boolean {
    return monoMs >= this.#nextMonoMs && this.#peers.size > 0;
  }

  /** The peers to ask now. `vector`: what this node has seen. */
  due(monoMs: number, vector: VersionVector): readonly string[] {
    const again = [...this.#peers].flatMap(([name, { againMonoMs = Number.POSITIVE_INFINITY }]) => {
      return monoMs >= againMonoMs && this.ask(name, monoMs) ? [name] : [];
    });
    return [...again, ...this.#inTurn(monoMs, vector), ...this.#overdue(monoMs, vector)];
  }

  /** Those whose call was waited for in vain. */
  #overdue(monoMs: number, vector: VersionVector): readonly string[] {
    return [...this.#awaited].filter((name) => {
      if (monoMs < this.#callsMonoMs.get(name)!) return false;
      this.#awaited.delete(name);
      return !this.#covers(name, vector) && this.#askOrRemember(name, monoMs);
    });
  }

  /** Those of a round that is due, or those to be told of a write. */
  #inTurn(monoMs: number, vector: VersionVector): readonly string[] {
    const { intervalMs, fanOut } = this.#options;
    const count = fanOut === 0 ? this.#peers.size : Math.min(fanOut, this.#peers.size);
    const behind = monoMs >= this.#hurriedMonoMs ? this.#behind(monoMs, vector) : [];
    if (this.isRoundDue(monoMs)) {
      this.#nextMonoMs = monoMs + intervalMs - this.#draw(Math.ceil(intervalMs / 5));
      return this.#take(count).filter((peer) => {
        return behind.includes(peer) ? this.#askOrRemember(peer, monoMs) : this.ask(peer, monoMs);
      });
    }
    return behind.slice(0, count).filter((name) => this.#askOrRemember(name, monoMs));
  }

  /** Marks an ask as under way; false when one is already, or the peer is being left alone. */
  ask(name: string, monoMs: number): boolean {
    const peer = this.#peers.get(name);
    if (peer === undefined) return false;
    const { askedMonoMs, againMonoMs = monoMs } = peer;
    if (monoMs < againMonoMs) return false;
    if (askedMonoMs !== undefined && monoMs - askedMonoMs < PATIENCE_MS) return false;
    this.#peers.set(name, { ...peer, askedMonoMs: monoMs, againMonoMs: undefined });
    return true;
  }

  /** The ask was answered. */
  answered(name: string, monoMs: number): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    this.#peers.set(name, { ...FRESH, seen: peer.seen, heardMonoMs: monoMs });
    if (!peer.isBehind) return;
    // It was to be told while this ask was under way, and has waited for long enough.
    this.#hurriedMonoMs = Math.min(this.#hurriedMonoMs, monoMs + DEBOUNCE_MS);
  }

  /**
   * The ask failed; the peer is left alone for a while, or until it is heard. Whose answer is refused
   * is left alone for longer, and even then: two that refuse each other would ask without a pause.
   */
  failed(name: string, monoMs: number, isRefused: boolean = false): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    const failures = peer.failures + 1;
    const { intervalMs } = this.#options;
    const firstMs = isRefused ? intervalMs : FIRST_PAUSE_MS;
    const pauseMs = Math.min(firstMs * 2 ** (failures - 1), MAX_BACK_OFF * intervalMs);
    const againMonoMs = monoMs + pauseMs - this.#draw(Math.ceil(pauseMs / 4));
    const { seen, heardMonoMs, goneMonoMs = monoMs } = peer;
    const known = { seen, heardMonoMs, goneMonoMs };
    this.#peers.set(name, { ...FRESH, failures, isRefused, againMonoMs, ...known });
  }

  /** Something was written here: peers should hear of it soon. */
  hurry(monoMs: number): void {
    const soonMonoMs = Math.max(monoMs + DEBOUNCE_MS, this.#pacedMonoMs - BURST * CALM_MS);
    this.#hurriedMonoMs = Math.min(this.#hurriedMonoMs, soonMonoMs);
  }

  /** Who is to be told of what was written. */
  #behind(monoMs: number, vector: VersionVector): readonly string[] {
    this.#hurriedMonoMs = Number.POSITIVE_INFINITY;
    // One that was made up for after a slow answer puts off the next by no more than any other.
    const latestMonoMs = monoMs + BURST * CALM_MS;
    this.#pacedMonoMs = Math.min(Math.max(this.#pacedMonoMs, monoMs), latestMonoMs) + CALM_MS;
    const isSteady = this.#pacedMonoMs > latestMonoMs + CALM_MS / 2;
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

  #askOrRemember(name: string, monoMs: number): boolean {
    if (this.ask(name, monoMs)) return true;
    const peer = this.#peers.get(name)!;
    if (peer.askedMonoMs !== undefined) this.#peers.set(name, { ...peer, isBehind: true });
    return false;
  }

  /** The next peers of the rotation, which is shuffled anew whenever it runs out. */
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

  /** An integer below `bound` (mulberry32). */
  #draw(bound: number): number {
    this.#random = (this.#random + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(this.#random ^ (this.#random >>> 15), this.#random | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) % bound;
  }
}
