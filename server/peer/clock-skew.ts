// Estimates each peer's clock skew from the Date header of its responses. The header is
// unauthenticated and has one-second resolution, which is enough to warn operators before messages
// are rejected (see io/channel) and for a node to notice that its own clock is wrong. A single peer
// can never cause that conclusion.

import type { Metrics } from '../../io/metrics.ts';
import type { Notices } from './peer-log.ts';

/** The skew at which a warning is logged. */
const WARN_SECS = 10;
/** The skew at which our clock counts as wrong. Less is harmless: notBefore is backdated 1 h. */
const WRONG_SECS = 600;
/** With fewer peers, there is no telling which clock is wrong. */
const MIN_WITNESSES = 2;

export class ClockSkew {
  readonly #metrics: Metrics;
  readonly #notices: Notices;
  readonly #wallMs: () => number;
  readonly #monoMs: () => number;
  /** Peer time minus our monotonic time, so offsets stay valid when our wall clock is set. */
  readonly #offsetsMs = new Map<string, number>();

  constructor(
    metrics: Metrics,
    notices: Notices,
    wallMs: () => number = () => Date.now(),
    monoMs: () => number = () => performance.now(),
  ) {
    this.#metrics = metrics;
    this.#notices = notices;
    this.#wallMs = wallMs;
    this.#monoMs = monoMs;
  }

  /** Whole seconds by node id. Positive means that the peer's clock is ahead. */
  get secs(): ReadonlyMap<string, number> {
    const aheadMs = this.#monoMs() - this.#wallMs();
    return new Map(
      [...this.#offsetsMs].map(([peer, offsetMs]) => [
        peer,
        Math.round((offsetMs + aheadMs) / 1000),
      ]),
    );
  }

  /** An error message if all peers agree on a time that is far from ours. */
  get fault(): string | undefined {
    // Called for every request, so avoid allocating.
    const aheadMs = this.#monoMs() - this.#wallMs();
    let least = Number.POSITIVE_INFINITY;
    let most = Number.NEGATIVE_INFINITY;
    for (const offsetMs of this.#offsetsMs.values()) {
      const secs = Math.round((offsetMs + aheadMs) / 1000);
      least = Math.min(least, secs);
      most = Math.max(most, secs);
    }
    const isAlone = least > WRONG_SECS || most < -WRONG_SECS;
    if (this.#offsetsMs.size < MIN_WITNESSES || !isAlone || most - least > WRONG_SECS)
      return undefined;
    const minutes = Math.round(Math.abs(least) / 60);
    const where = least > 0 ? 'behind' : 'ahead of';
    return `this node's clock is wrong: ${minutes} minutes ${where} all other nodes; correct it`;
  }

  /** Forgets peers that are not in `members`. */
  keep(members: ReadonlySet<string>): void {
    for (const peer of this.#offsetsMs.keys()) if (!members.has(peer)) this.#offsetsMs.delete(peer);
  }

  /** Records the Date header (RFC 9110 §6.6.1) of a response that has just arrived. */
  observe(peer: string, url: string, date: string | undefined): void {
    const theirMs = Date.parse(date ?? '');
    if (Number.isNaN(theirMs)) return;
    // Dates are truncated to whole seconds, so add half a second.
    this.#offsetsMs.set(peer, theirMs + 500 - this.#monoMs());
    const secs = this.secs.get(peer)!;
    this.#metrics.set('akamu_gossip_peer_clock_skew_seconds', secs, { peer });
    if (Math.abs(secs) < WARN_SECS) return;
    const fields = { peer_is_ahead_secs: secs };
    this.#notices.say('warn', 'clock skew detected between this node and a peer', url, fields);
  }
}
