// First contacts: with which peers an exchange was completed in this process, and whether a node
// knows enough to serve. A node whose database is new waits for one that is not: it would refuse
// accounts that exist. Where nobody knows anything, all begin together.
// Invariant: a node that has served before waits no longer than a while, whoever is there.

import type { Schema } from '../crdt/schema.ts';
import type { Membership } from './membership.ts';

/** Intervals that a node waits for somebody who knows more. */
const PATIENCE = 2;
export class Bootstrap {
  readonly #patienceMs: number;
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
    this.#patienceMs = PATIENCE * intervalMs;
  }

  /** When to look whether this node may serve by now. */
  get nextMonoMs(): number {
    return this.#nextMonoMs;
  }

  /** It was looked; the next time is when patience ends, or when somebody else is met. */
  looked(monoMs: number): void {
    const sinceMonoMs = this.#wasEstablished ? this.#startMonoMs : this.#firstMonoMs;
    const endMonoMs = (sinceMonoMs ?? Number.POSITIVE_INFINITY) + this.#patienceMs;
    this.#nextMonoMs = monoMs < endMonoMs ? endMonoMs : Number.POSITIVE_INFINITY;
  }

  /**
   * Records that came from peers since this process started. For a node with a new database that
   * is all it knows.
   */
  get counts(): { readonly [name: string]: number } {
    return this.#counts;
  }

  /** What a node that does not know enough waits for. */
  get waitsFor(): string {
    if (this.#met.size > 0) return 'waiting for the first sync with the remaining peers';
    return this.#wasEstablished
      ? 'waiting for a peer after restart'
      : 'waiting for the first sync with a peer';
  }

  brought(kinds: readonly string[]): void {
    for (const kind of kinds) {
      const name = this.#schema.kind(kind)?.countedAs;
      if (name !== undefined) this.#counts[name]!++;
    }
  }

  /** All that a peer had seen is here now. True for the first time in this process. */
  met(peer: string, isEstablished: boolean, monoMs: number): boolean {
    if (isEstablished) this.#knowsEnough = true;
    this.#firstMonoMs ??= monoMs;
    if (this.#met.has(peer)) return false;
    this.#met.add(peer);
    this.#nextMonoMs = monoMs;
    return true;
  }

  /** These are the peers now. */
  keep(peers: readonly string[]): void {
    for (const peer of this.#met) if (!peers.includes(peer)) this.#met.delete(peer);
  }

  /**
   * True when this node may serve; then it stays so. `isEstablished`: it has served before.
   */
  knowsEnough(
    isEstablished: boolean,
    membership: Pick<Membership, 'peers' | 'unidentified' | 'isPassive'>,
    monoMs: number,
  ): boolean {
    const startMonoMs = (this.#startMonoMs ??= monoMs);
    const wasEstablished = (this.#wasEstablished ??= isEstablished);
    if (this.#knowsEnough) return true;
    const strangers = membership.unidentified.length;
    // A node that was told of nobody calls nobody, so it would wait for ever.
    const peers = membership.isPassive ? [] : membership.peers;
    const hasNobody = peers.length + strangers === 0;
    const hasAll = strangers === 0 && peers.every((peer) => this.#met.has(peer));
    const isAnyone = wasEstablished && this.#met.size > 0;
    const sinceMonoMs = wasEstablished ? startMonoMs : this.#firstMonoMs;
    const isOver = sinceMonoMs !== undefined && monoMs - sinceMonoMs >= this.#patienceMs;
    this.#knowsEnough = hasNobody || hasAll || isAnyone || isOver;
    return this.#knowsEnough;
  }
}
