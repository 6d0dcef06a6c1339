// Lockouts after too many consecutive wrong secrets for one subject, such as an operator or an address.
// Only wrong secrets are locked out, never the right one: anyone could otherwise lock a subject out
// during an incident, and our secrets are too long to guess anyway. The point is that each unknown
// secret triggers a query to all nodes, and a lockout stops those queries.
// Invariant: counts are kept in memory, for a bounded number of subjects (the oldest is evicted first).

import { putLatest } from './bounded-map.ts';

export interface LockoutSettings {
  readonly maxFailures: number;
  readonly durationMs: number;
}

interface LockoutEntry {
  readonly failures: number;
  readonly untilMs: number;
}

const MAX_ENTRIES = 1_000;

export class Lockouts {
  readonly #entries = new Map<string, LockoutEntry>();

  /** When the subject's lockout ends, on the clock of `nowMs`; undefined if there is none. */
  until(subject: string, nowMs: number): number | undefined {
    const entry = this.#entries.get(subject);
    return entry !== undefined && entry.untilMs > nowMs ? entry.untilMs : undefined;
  }

  /** Records a failure. Returns true if it triggers a lockout. */
  failed(subject: string, { maxFailures, durationMs }: LockoutSettings, nowMs: number): boolean {
    const before = this.#entries.get(subject);
    const startsOver = before === undefined || (before.untilMs > 0 && before.untilMs <= nowMs);
    const failures = (startsOver ? 0 : before.failures) + 1;
    const isOut = failures >= maxFailures;
    const untilMs = isOut ? nowMs + durationMs : 0;
    putLatest(this.#entries, subject, { failures, untilMs }, MAX_ENTRIES);
    return isOut;
  }

  /** Resets the count. An active lockout stays, since the wrong tokens may still be coming. */
  succeeded(subject: string, nowMs: number): void {
    if (this.until(subject, nowMs) === undefined) this.#entries.delete(subject);
  }
}
