// The table of links, with one record for each peer (link.ts).
// Invariant: `active` lists exactly the links that are not inactive, in the order of activation.

import { assert } from '../../lib/assert.ts';
import { type Blocked, Link, type LinkView } from './link.ts';

/** The part that is safe to use outside the state machine. */
export interface LinksView extends Pick<Links, 'live' | 'blocked'> {
  to(peer: string): LinkView;
}

export class Links {
  readonly #intervalMs: number;
  readonly #fanOut: number;
  readonly #links = new Map<string, Link>();
  #active: readonly Link[] = [];

  constructor(intervalMs: number, fanOut: number) {
    this.#intervalMs = intervalMs;
    this.#fanOut = fanOut;
  }

  get active(): readonly Link[] {
    return this.#active;
  }

  /** How long it takes until every peer has had a turn. */
  get rotationMs(): number {
    const rounds = this.#fanOut === 0 ? 1 : Math.ceil(this.#active.length / this.#fanOut);
    return this.#intervalMs * rounds;
  }

  /** The link to a peer. An unknown peer gets an inactive one, which is not stored. */
  to(peer: string): Link {
    return this.#links.get(peer) ?? new Link(peer);
  }

  /** Like `to`, but stores a new link. */
  ensure(peer: string): Link {
    return this.#links.getOrInsertComputed(peer, () => new Link(peer));
  }

  /** The peers that have sent something recently. */
  live(monoMs: number): readonly string[] {
    const { rotationMs } = this;
    return this.#active.filter((link) => link.isLive(monoMs, rotationMs)).map(({ peer }) => peer);
  }

  blocked(peer: string, monoMs: number): Blocked | undefined {
    return this.to(peer).blocked(monoMs, this.rotationMs);
  }

  /** Makes exactly these links active. Returns true if any of them was not. */
  activateOnly(peers: readonly string[]): boolean {
    const wanted = new Set(peers.map((peer) => this.ensure(peer)));
    const added = [...wanted].filter(({ health }) => health === 'inactive');
    for (const link of this.#active) if (!wanted.has(link)) link.deactivate();
    for (const link of added) link.activate();
    this.#active = [...this.#active.filter((link) => wanted.has(link)), ...added];
    assert(this.#active.length === wanted.size, 'each active link must be listed exactly once');
    for (const link of this.#links.values()) {
      assert(
        wanted.has(link) === (link.health !== 'inactive'),
        'a link must be active if and only if it is listed',
      );
    }
    return added.length > 0;
  }

  /** Retries all unreachable peers at once, because something suggests that they are back. */
  retryUnreachable(): void {
    for (const link of this.#active) link.reset();
  }

  /** Forgets the inactive links, except those to `members`. */
  prune(members?: ReadonlyMap<string, unknown>): void {
    for (const [peer, { health }] of this.#links)
      if (health === 'inactive' && !members?.has(peer)) this.#links.delete(peer);
  }
}
