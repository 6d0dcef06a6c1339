// Operators for whom too many wrong tokens were shown, one after the other. What is locked out then is
// wrong tokens, and never the operator: his id is no secret, so anybody could keep him away in the night
// in which he is needed. Nor would it protect him, since nobody guesses 256 random bits. But each wrong
// token has all nodes asked whether they know it, and that is what a lockout ends.
// Invariant: it counts on this node and in this process only, and for a bounded number of ids, the
// longest known going first.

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

  /** Until when wrong tokens of an operator are locked out, on the same clock; undefined: they are not. */
  until(operator: string, nowMs: number): number | undefined {
    const entry = this.#entries.get(operator);
    return entry !== undefined && entry.untilMs > nowMs ? entry.untilMs : undefined;
  }

  /** Notes a failure; true when it is the one that locks out those that follow. */
  failed(operator: string, { maxFailures, durationMs }: LockoutSettings, nowMs: number): boolean {
    const before = this.#entries.get(operator);
    const isAnew = before === undefined || (before.untilMs > 0 && before.untilMs <= nowMs);
    const failures = (isAnew ? 0 : before.failures) + 1;
    const isOut = failures >= maxFailures;
    this.#entries.delete(operator);
    this.#entries.set(operator, { failures, untilMs: isOut ? nowMs + durationMs : 0 });
    const [oldest] = this.#entries.keys();
    if (this.#entries.size > MAX_ENTRIES) this.#entries.delete(oldest!);
    return isOut;
  }

  /** They were not in a row. A lockout goes on: whoever is the reason for it does. */
  succeeded(operator: string, nowMs: number): void {
    if (this.until(operator, nowMs) === undefined) this.#entries.delete(operator);
  }
}
