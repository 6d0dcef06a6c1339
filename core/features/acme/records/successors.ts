// A set of certificates that may have renewed others, by the keys that they offer (same-holder.ts).
// Invariant: a successor was issued later, and expires later or is still valid, because clients switch
// between long-lived and short-lived certificates. The order in which they are added does not matter.
// Never here: which certificates count. The caller leaves out revoked ones.

import { serialKey } from './same-holder.ts';

export interface Issued {
  readonly serial: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly predecessors?: readonly string[];
}

export class Successors {
  readonly #nowMs: number;
  /** Only the certificates that no other makes redundant, which is usually one for each key. */
  readonly #byKey = new Map<string, readonly Issued[]>();

  constructor(nowMs: number) {
    this.#nowMs = nowMs;
  }

  add(next: Issued, offered: readonly string[]): void {
    for (const key of [...offered, ...(next.predecessors ?? []).map(serialKey)]) {
      const known = this.#byKey.get(key) ?? [];
      if (known.some((other) => this.#supersedes(other, next))) continue;
      this.#byKey.set(key, [...known.filter((other) => !this.#supersedes(next, other)), next]);
    }
  }

  hasRenewed(old: Issued, accepted: readonly string[]): boolean {
    const outlasts = (next: Issued) => next.notAfterMs > Math.min(old.notAfterMs, this.#nowMs);
    // With skewed clocks, a certificate can seem older than its predecessor.
    const isLater = (next: Issued) =>
      next.notBeforeMs > old.notBeforeMs && !old.predecessors?.includes(next.serial);
    if (this.#byKey.get(serialKey(old.serial))?.some(outlasts)) return true;
    return accepted.some((key) =>
      this.#byKey.get(key)?.some((next) => outlasts(next) && isLater(next)),
    );
  }

  #supersedes(one: Issued, other: Issued): boolean {
    const lastsAsLong = one.notAfterMs > this.#nowMs || one.notAfterMs >= other.notAfterMs;
    return lastsAsLong && one.notBeforeMs >= other.notBeforeMs;
  }
}
