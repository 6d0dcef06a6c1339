// Lockouts after too many consecutive wrong tokens for an operator. Only wrong tokens are locked
// out, never the operator: operator IDs are not secret, so anyone could lock an operator out during
// an incident, and a 256-bit token cannot be guessed anyway. The point is that each unknown token
// triggers a query to all nodes, and a lockout stops those queries. Invariant: counts are local to
// this process, for a bounded number of IDs (the oldest is evicted first).

import { putLatest } from '../../../io/bounded-map.ts';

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

  /** When the operator's lockout ends, on the clock of `nowMs`; undefined if there is none. */
  until(operator: string, nowMs: number): number | undefined {
    const entry = this.#entries.get(operator);
    return entry !== undefined && entry.untilMs > nowMs ? entry.untilMs : undefined;
  }

  /** Records a failure. Returns true if it triggers a lockout. */
  failed(operator: string, { maxFailures, durationMs }: LockoutSettings, nowMs: number): boolean {
    const before = this.#entries.get(operator);
    const startsOver = before === undefined || (before.untilMs > 0 && before.untilMs <= nowMs);
    const failures = (startsOver ? 0 : before.failures) + 1;
    const isOut = failures >= maxFailures;
    const untilMs = isOut ? nowMs + durationMs : 0;
    putLatest(this.#entries, operator, { failures, untilMs }, MAX_ENTRIES);
    return isOut;
  }

  /** Resets the count. An active lockout stays, since the wrong tokens may still be coming. */
  succeeded(operator: string, nowMs: number): void {
    if (this.until(operator, nowMs) === undefined) this.#entries.delete(operator);
  }
}
