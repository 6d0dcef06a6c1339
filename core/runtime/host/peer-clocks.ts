// Tracks the clocks of peers, and decides when this node's own clock is the wrong one. Such a node
// is not ready, because it would issue certificates with the wrong validity period, or answer from
// stale data if the clock has cut it off (clock-cutoff.ts).
// Invariant: a single peer cannot take a node out of service while another peer agrees with it.

import type { Now } from '../../lib/time.ts';
import { ClockCutoff } from './clock-cutoff.ts';

/** Certificates are backdated by an hour, so a smaller error is harmless. */
const WRONG_SECS = 600;
/** With fewer peers there is no telling which clock is wrong. */
const MIN_PEERS = 2;

export class PeerClocks {
  readonly cutoff: ClockCutoff = new ClockCutoff();
  /** A peer's wall clock minus our monotonic clock. It stays valid when our wall clock is set. */
  readonly #offsetsMs = new Map<string, number>();
  /** The peer that was last heard, by advertised URL. */
  readonly #peersAt = new Map<string, string>();

  /** A sync message has just arrived with the peer's time. `url`: the one that it advertises. */
  observe(peer: string, theirMs: number, now: Now, url?: string): void {
    if (url !== undefined) this.#takeUrl(peer, url);
    this.#offsetsMs.set(peer, theirMs - now.monoMs);
    this.cutoff.observe(peer, theirMs, now);
  }

  /** Drops the clocks of all other nodes. */
  keep(members: ReadonlySet<string>): void {
    for (const peer of this.#offsetsMs.keys()) if (!members.has(peer)) this.#offsetsMs.delete(peer);
    for (const [url, peer] of this.#peersAt) if (!members.has(peer)) this.#peersAt.delete(url);
    this.cutoff.keep(members);
  }

  /** How far each peer is ahead of us, in whole seconds. */
  skewSecs(now: Now): ReadonlyMap<string, number> {
    return new Map([...this.#offsetsMs].map(([peer, ms]) => [peer, secsAhead(ms, now)]));
  }

  /** The reason to reject clients, if there is one. */
  fault(now: Now): string | undefined {
    return this.cutoff.fault ?? this.#outlier(now);
  }

  /** Each URL has one vote, or a rebuilt node and its former self would outvote this node. */
  #takeUrl(peer: string, url: string): void {
    const former = this.#peersAt.get(url) ?? peer;
    if (former !== peer) {
      this.#offsetsMs.delete(former);
      this.keep(new Set(this.#offsetsMs.keys()));
    }
    this.#peersAt.set(url, peer);
  }

  /** All peers agree on a time that is far from ours, even if we can still sync with them. */
  #outlier(now: Now): string | undefined {
    if (this.#offsetsMs.size < MIN_PEERS) return undefined;
    const min = secsAhead(Math.min(...this.#offsetsMs.values()), now);
    const max = secsAhead(Math.max(...this.#offsetsMs.values()), now);
    const isOutlier = min > WRONG_SECS || max < -WRONG_SECS;
    if (!isOutlier || max - min > WRONG_SECS) return undefined;
    const minutes = Math.round(Math.abs(min) / 60);
    const where = min > 0 ? 'behind' : 'ahead of';
    return `this node's clock is wrong: ${minutes} minutes ${where} all other nodes; correct it`;
  }
}

function secsAhead(offsetMs: number, { monoMs, wallMs }: Now): number {
  return Math.round((offsetMs + monoMs - wallMs) / 1000);
}
