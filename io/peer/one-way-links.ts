// Logs when the link to a member starts and stops working in only one direction.
// Invariant: a link whose state keeps changing is logged once, not at every change.

import type { Gossip } from '../../core/gossip/gossip.ts';
import type { Blocked } from '../../core/gossip/links/link.ts';
import type { Log } from '../log.ts';

export const ONE_WAY_FIX = 'check the peer URLs, and open the gossip port in both directions';

/** A restart can make a link look one-way for a moment. */
const WARN_AFTER_MS = 10_000;
const CLEAR_AFTER_MS = 60_000;

export interface LinkReport {
  readonly url: string;
  readonly blocked: Blocked | undefined;
  readonly canCall: boolean;
}

type MemberLink = LinkReport & { readonly node: string };

interface Episode {
  readonly firstMs: number;
  lastMs: number;
  isLogged: boolean;
}

/** Names the direction that fails. `reason`: the error of our last call. */
export function oneWayText(url: string, blocked: Blocked, reason: string | undefined): string {
  if (blocked === 'incoming') return `${url} cannot call this node, but this node can call it`;
  const why = reason === undefined ? '' : ` (${reason})`;
  return `this node cannot call ${url}${why}, but it can call this node`;
}

export function listLinks({ membership, links }: Gossip, monoMs: number): readonly MemberLink[] {
  return [...membership.present].map(({ node }) => ({
    node,
    url: membership.urlOf(node),
    blocked: links.blocked(node, monoMs),
    canCall: links.to(node).canCall(),
  }));
}

export class OneWayLinks {
  readonly #log: Pick<Log, 'warn' | 'info'>;
  /** By peer URL. */
  readonly #episodes = new Map<string, Episode>();

  constructor(log: Pick<Log, 'warn' | 'info'>) {
    this.#log = log;
  }

  /** Must be called every few seconds, with the links to all members. */
  check(links: readonly LinkReport[], monoMs: number): void {
    for (const url of this.#episodes.keys())
      if (!links.some((link) => link.url === url)) this.#episodes.delete(url);
    for (const { url, blocked, canCall } of links) {
      if (blocked !== undefined) this.#blocked(url, blocked, monoMs);
      else this.#notBlocked(url, canCall, monoMs);
    }
  }

  #blocked(url: string, blocked: Blocked, monoMs: number): void {
    const episode = this.#episodes.getOrInsert(url, {
      firstMs: monoMs,
      lastMs: 0,
      isLogged: false,
    });
    episode.lastMs = monoMs;
    if (episode.isLogged || monoMs - episode.firstMs < WARN_AFTER_MS) return;
    episode.isLogged = true;
    const reason = oneWayText(url, blocked, undefined);
    this.#log.warn('gossip', 'one-way link', { peer: url, reason, fix: ONE_WAY_FIX });
  }

  #notBlocked(url: string, canCall: boolean, monoMs: number): void {
    const episode = this.#episodes.get(url);
    if (episode === undefined || monoMs - episode.lastMs < CLEAR_AFTER_MS) return;
    // The link to a peer that has gone down has not been repaired.
    if (episode.isLogged && !canCall) return;
    this.#episodes.delete(url);
    if (episode.isLogged)
      this.#log.info('gossip', 'link works in both directions again', { peer: url });
  }
}
