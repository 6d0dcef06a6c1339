// The URL state machine: which node is at each configured or discovered URL.
// Invariant: an entry changes only by the table. A handshake is scheduled for exactly the URLs that
// are unconfirmed or probed, unless it is stopped.

import { assert } from '../../lib/assert.ts';
import type { Transitions } from '../../lib/transitions.ts';
import { Rounds } from '../links/rounds.ts';

export type UrlEntry =
  | { readonly state: 'unknown' }
  /** No node has been found here, and this many handshakes in a row have failed. */
  | { readonly state: 'silent'; readonly failures: number }
  /** This node was here before our start, or until our calls to it failed. */
  | { readonly state: 'remembered'; readonly node: string }
  /** A handshake has shown this node to be here. It may be our own. */
  | { readonly state: 'confirmed'; readonly node: string };

export type UrlEvent =
  /** A handshake has completed, or failed. */
  | 'handshake'
  | 'failure'
  /** A caller claims another node's URL, which a handshake of our own has to verify. */
  | 'conflict'
  /** A stored alias names the node that was here. */
  | 'alias'
  /** A call to the node did not get through. */
  | 'recheck';

// biome-ignore format: one row per state
export const URL_TRANSITIONS: Transitions<UrlEntry['state'], UrlEvent> = {
  unknown:    { handshake: 'confirmed', failure: 'silent',   alias: 'remembered' },
  silent:     { handshake: 'confirmed', failure: 'silent',   alias: 'remembered' },
  remembered: { handshake: 'confirmed', conflict: 'unknown', alias: 'remembered' },
  confirmed:  { handshake: 'confirmed', conflict: 'unknown', recheck: 'remembered' },
};

const UNKNOWN: UrlEntry = { state: 'unknown' };

/** The entry after an event; undefined if the table does not list it. `node`: the one involved. */
export function stepUrl(entry: UrlEntry, event: UrlEvent, node?: string): UrlEntry | undefined {
  const state = URL_TRANSITIONS[entry.state][event];
  if (state === undefined) return undefined;
  if (state === 'unknown') return UNKNOWN;
  if (state === 'silent')
    return { state, failures: entry.state === state ? entry.failures + 1 : 1 };
  assert(node !== undefined, 'a remembered or confirmed peer URL must have a node id');
  return { state, node };
}

export class Urls {
  readonly handshakes: Rounds;
  #entries: Map<string, UrlEntry>;
  #probes: readonly string[] = [];
  #isStopped = false;

  constructor(urls: readonly string[], intervalMs: number, seed: number) {
    this.#entries = new Map(urls.map((url) => [url, UNKNOWN]));
    this.handshakes = new Rounds({ peers: urls, intervalMs, fanOut: 0 }, seed);
  }

  get size(): number {
    return this.#entries.size;
  }

  get all(): readonly string[] {
    return [...this.#entries.keys()];
  }

  get unidentified(): readonly string[] {
    return this.#where(({ state }) => state !== 'confirmed');
  }

  has(url: string): boolean {
    return this.#entries.has(url);
  }

  /** The node that responds at a URL, or last responded there. */
  nodeAt(url: string): string | undefined {
    return nodeAt(this.#entries.get(url) ?? UNKNOWN);
  }

  /** The URL at which a node responds now. */
  confirmedUrlOf(node: string): string | undefined {
    return this.#where((entry) => entry.state === 'confirmed' && entry.node === node)[0];
  }

  /** The URL at which a node responds, or last responded. */
  urlOf(node: string): string | undefined {
    return this.#where((entry) => nodeAt(entry) === node)[0];
  }

  /** Replaces the URLs, and keeps what is known about those that stay. */
  configure(urls: readonly string[]): void {
    this.#entries = new Map(urls.map((url) => [url, this.#entries.get(url) ?? UNKNOWN]));
    this.#scheduleHandshakes();
  }

  noteAlias(url: string, node: string): void {
    this.#step(url, 'alias', node);
  }

  /** `isIncoming`: the node called us, and only claims to be at this URL. */
  noteHandshake(url: string, node: string, isIncoming: boolean): void {
    const expected = this.nodeAt(url) ?? node;
    this.#step(url, isIncoming && expected !== node ? 'conflict' : 'handshake', node);
  }

  /** Returns the number of failures, if the URL is silent. */
  noteHandshakeFailure(url: string, monoMs: number): number | undefined {
    this.handshakes.noteFailure(url, monoMs);
    this.#step(url, 'failure');
    const entry = this.#entries.get(url);
    return entry?.state === 'silent' ? entry.failures : undefined;
  }

  /** Checks again which node is at a node's URL. */
  recheck(node: string): void {
    for (const [url, entry] of this.#entries)
      if (nodeAt(entry) === node) this.#step(url, 'recheck', node);
  }

  /** Replaces the URLs that get handshakes although they are not configured. */
  probe(urls: readonly string[]): void {
    this.#probes = urls.filter((url) => !this.has(url));
    this.#scheduleHandshakes();
  }

  /** Ends or resumes all handshakes. */
  setStopped(isStopped: boolean): void {
    this.#isStopped = isStopped;
    this.#scheduleHandshakes();
  }

  #step(url: string, event: UrlEvent, node?: string): void {
    const entry = this.#entries.get(url);
    const next = entry && stepUrl(entry, event, node);
    if (next === undefined) return;
    this.#entries.set(url, next);
    this.#scheduleHandshakes();
  }

  #where(isWanted: (entry: UrlEntry) => boolean): readonly string[] {
    const urls: string[] = [];
    for (const [url, entry] of this.#entries) if (isWanted(entry)) urls.push(url);
    return urls;
  }

  #scheduleHandshakes(): void {
    this.handshakes.keep(this.#isStopped ? [] : [...this.unidentified, ...this.#probes]);
    this.handshakes.links.prune();
  }
}

function nodeAt(entry: UrlEntry): string | undefined {
  return 'node' in entry ? entry.node : undefined;
}
