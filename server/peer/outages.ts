// Logs when a member becomes unreachable and when it recovers. It writes one line per change,
// however many calls fail in between. The core decides when to retry.

import type { Notices } from './peer-log.ts';

/** This many failures take several seconds, so a quick restart is not reported. */
const FAILURES = 5;

interface Outage {
  readonly failures: number;
  readonly reason: string;
}

export class Outages {
  readonly #notices: Notices;
  readonly #absent = new Map<string, Outage>();

  constructor(notices: Notices) {
    this.#notices = notices;
  }

  failed(peer: string, url: string, reason: string): void {
    const before = this.#absent.get(peer);
    const failures = (before?.failures ?? 0) + 1;
    this.#absent.set(peer, { failures, reason });
    const isNews = failures === FAILURES || (failures > FAILURES && before?.reason !== reason);
    if (isNews) this.#notices.say('warn', 'peer is unreachable', url, { reason });
  }

  answered(peer: string, url: string): void {
    const failures = this.#absent.get(peer)?.failures ?? 0;
    this.#absent.delete(peer);
    if (failures >= FAILURES) this.#notices.say('info', 'peer is reachable again', url);
  }

  /** Forgets peers that are not in `members`. */
  keep(members: ReadonlySet<string>): void {
    for (const peer of this.#absent.keys()) if (!members.has(peer)) this.#absent.delete(peer);
  }
}
