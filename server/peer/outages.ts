// Members that do not answer: said once when one goes, and once when it is back.
// Invariant: a line for each change, whatever is asked of a member meanwhile. Never here: when it is
// asked again, which the core decides.

import type { Notices } from './peer-log.ts';

/** A node that is only started anew is back before it has failed so often, which takes seconds. */
const FAILURES = 5;

interface Absence {
  readonly failures: number;
  readonly reason: string;
}

export class Absences {
  readonly #notices: Notices;
  readonly #absent = new Map<string, Absence>();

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

  /** Of others nothing is remembered. */
  keep(members: ReadonlySet<string>): void {
    for (const peer of this.#absent.keys()) if (!members.has(peer)) this.#absent.delete(peer);
  }
}
