// Passes what syncs show about peers' clocks to core/gossip/clocks/peer-health.ts, and reports
// clock skew in the log and as a metric. For a response this is the Date header, which is
// unauthenticated and has whole seconds only, but which every release sends even when it rejects
// our request.

import {
  type ClockVerdict,
  type LocalState,
  PeerHealth,
} from '../../core/gossip/clocks/peer-health.ts';
import { formatOffset, type Now } from '../../core/lib/time.ts';
import { hostNow } from '../host.ts';
import type { Metrics } from '../metrics.ts';
import type { PeerLog } from './peer-log.ts';

const WARN_SECS = 10;

export class ClockSkew {
  readonly #metrics: Metrics;
  readonly #peerLog: PeerLog;
  readonly #now: () => Now;
  readonly peers: PeerHealth;
  /** The advertised URLs, by node ID. */
  #urls: ReadonlyMap<string, string> = new Map();

  constructor(metrics: Metrics, peerLog: PeerLog, local?: LocalState, now: () => Now = hostNow) {
    this.peers = new PeerHealth(local);
    this.#metrics = metrics;
    this.#peerLog = peerLog;
    this.#now = now;
  }

  get secs(): ReadonlyMap<string, number> {
    return this.peers.skewSecs(this.#now());
  }

  get skewedPeers(): readonly string[] {
    return this.peers.skewedPeers(this.#now());
  }

  get verdict(): ClockVerdict | undefined {
    return this.peers.verdict(this.#now());
  }

  get canServe(): boolean {
    return this.peers.canServe(this.#now());
  }

  keep(members: readonly { readonly node: string; readonly url: string }[]): void {
    this.#urls = new Map(members.map(({ node, url }) => [node, url]));
    this.peers.keep(new Set(this.#urls.keys()));
  }

  /** A peer has just responded with this Date header (RFC 9110 §6.6.1). */
  observe(peer: string, url: string, date: string | undefined): void {
    const theirMs = Date.parse(date ?? '');
    if (Number.isNaN(theirMs)) return;
    // The header is rounded down, by half a second on average.
    const secs = this.#measure(peer, theirMs + 500);
    if (Math.abs(secs) < WARN_SECS) return;
    const fields = { peer_is_ahead_secs: secs, offset: formatOffset(secs * 1000) };
    this.#peerLog.log('warn', 'clock skew detected between this node and a peer', url, fields);
  }

  /** A peer's authentic request has just arrived. A passive node has no other measurement. */
  requested(peer: string, issueMs: number, isAccepted: boolean, canServe: boolean): void {
    this.#measure(peer, issueMs);
    this.peers.requested(peer, canServe);
    this.peers.checked(peer, 'incoming', isAccepted);
  }

  #measure(peer: string, theirMs: number): number {
    this.peers.observe(peer, theirMs, this.#now(), this.#urls.get(peer));
    const secs = this.secs.get(peer)!;
    this.#metrics.set('akamu_gossip_peer_clock_skew_seconds', secs, { peer });
    return secs;
  }
}
