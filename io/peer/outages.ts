// Logs when a member becomes unreachable and when it recovers. It writes one line per change,
// however many calls fail in between. The core decides when to retry.

import { OtherNodeError } from './contact-errors.ts';
import type { PeerLog } from './peer-log.ts';

/** This many failures take several seconds, so a quick restart is not reported. */
const FAILURES = 5;

interface Outage {
  readonly failures: number;
  /** The reason in the last warning, if there was one. */
  readonly logged: string | undefined;
  /** The member has called us since its failures began, so it is running. */
  readonly isRunning: boolean;
}

export class Outages {
  readonly #peerLog: PeerLog;
  readonly #outages = new Map<string, Outage>();

  constructor(peerLog: PeerLog) {
    this.#peerLog = peerLog;
  }

  failed(peer: string, url: string, error: Error): void {
    const reason = error.message;
    const before = this.#outages.get(peer) ?? { failures: 0, logged: undefined, isRunning: false };
    const failures = before.failures + 1;
    // A silent member whose URL has passed to another node was rebuilt, and will be replaced.
    const isRebuilt = error instanceof OtherNodeError && !before.isRunning;
    const isNew = failures >= FAILURES && reason !== before.logged && !isRebuilt;
    this.#outages.set(peer, { ...before, failures, logged: isNew ? reason : before.logged });
    if (isNew) this.#peerLog.log('warn', 'peer is unreachable', url, { reason });
  }

  /** Notes an authenticated request from a member. */
  called(peer: string): void {
    const outage = this.#outages.get(peer);
    if (outage !== undefined) this.#outages.set(peer, { ...outage, isRunning: true });
  }

  answered(peer: string, url: string): void {
    const logged = this.#outages.get(peer)?.logged;
    this.#outages.delete(peer);
    if (logged !== undefined) this.#peerLog.log('info', 'peer is reachable again', url);
  }

  /** Forgets peers that are not in `members`. */
  keep(members: ReadonlySet<string>): void {
    for (const peer of this.#outages.keys()) if (!members.has(peer)) this.#outages.delete(peer);
  }
}
