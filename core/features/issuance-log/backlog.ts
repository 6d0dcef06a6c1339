// The names of entries that may be missing from the log: everything written or merged since
// startup, and older ones found by a scan. Only the database knows whether the log has them.
// Invariant: the size is bounded, and another scan finds whatever did not fit.

import { LIMITS } from '../../lib/limits.ts';

export class Backlog {
  readonly #serials = new Set<string>();
  readonly #limit: number;
  #isIncomplete: boolean;

  /** `isIncomplete`: start by scanning the database. */
  constructor(limit: number, isIncomplete: boolean) {
    this.#limit = limit;
    this.#isIncomplete = isIncomplete;
  }

  get size(): number {
    return this.#serials.size;
  }

  /** Another page of a scan would not fit. An empty backlog takes a page of any size. */
  get isFull(): boolean {
    return this.size > 0 && this.#serials.size + LIMITS.selectionPage > this.#limit;
  }

  /** The database has entries that are not listed here. */
  get isIncomplete(): boolean {
    return this.#isIncomplete;
  }

  /** Returns whether a scan is needed, and clears the flag. */
  takeIncomplete(): boolean {
    const isIncomplete = this.#isIncomplete;
    this.#isIncomplete = false;
    return isIncomplete;
  }

  add(serial: string): void {
    if (this.#serials.size < this.#limit || this.#serials.has(serial)) this.#serials.add(serial);
    else this.leaveOut();
  }

  /** Records that an entry did not fit. */
  leaveOut(): void {
    this.#isIncomplete = true;
  }

  remove(serial: string): void {
    this.#serials.delete(serial);
  }

  /** The oldest `count` names. */
  first(count: number): readonly string[] {
    return this.#serials.values().take(count).toArray();
  }
}
