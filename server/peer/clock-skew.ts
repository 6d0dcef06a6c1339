// How far the clocks of peers are from our own, by the Date that stands on every HTTP answer. It has
// no proof, and whole seconds only: good enough to warn an operator before messages are refused, and
// for a node to see that it is the one that is wrong.
// Invariant: one peer alone decides nothing. Never here: which messages are too old (io/channel).

import type { Metrics } from '../../io/metrics.ts';
import type { Notices } from './peer-log.ts';

/** From here on an operator is warned. */
const WARN_SECS = 10;
/** Certificates begin an hour early, so below this nobody notices. */
const WRONG_SECS = 600;
/** With fewer others nobody can tell who is wrong. */
const MIN_WITNESSES = 2;

export class ClockSkew {
  readonly #metrics: Metrics;
  readonly #notices: Notices;
  readonly #wallMs: () => number;
  readonly #monoMs: () => number;
  /** Their time less our monotonic one: when our clock is set, all of them are still right. */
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

  /** Whole seconds by node id; positive: its clock is ahead of ours. */
  get secs(): ReadonlyMap<string, number> {
    const aheadMs = this.#monoMs() - this.#wallMs();
    return new Map(
      [...this.#offsetsMs].map(([peer, offsetMs]) => [
        peer,
        Math.round((offsetMs + aheadMs) / 1000),
      ]),
    );
  }

  /** What to do when all others agree on a time that is not ours. */
  get fault(): string | undefined {
    // Asked for every request, so nothing is built here.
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

  /** Of others nothing is remembered. */
  keep(members: ReadonlySet<string>): void {
    for (const peer of this.#offsetsMs.keys()) if (!members.has(peer)) this.#offsetsMs.delete(peer);
  }

  /** A peer has just answered; `date`: its Date header (RFC 9110 §6.6.1). */
  observe(peer: string, url: string, date: string | undefined): void {
    const theirMs = Date.parse(date ?? '');
    if (Number.isNaN(theirMs)) return;
    // Dates are cut off to the second below: half of one is added.
    this.#offsetsMs.set(peer, theirMs + 500 - this.#monoMs());
    const secs = this.secs.get(peer)!;
    this.#metrics.set('akamu_gossip_peer_clock_skew_seconds', secs, { peer });
    if (Math.abs(secs) < WARN_SECS) return;
    const fields = { peer_is_ahead_secs: secs };
    this.#notices.say('warn', 'clock skew detected between this node and a peer', url, fields);
  }
}
