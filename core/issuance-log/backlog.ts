// What the log may lack, by name: all that was written or came since the start, and what a walk through
// the database finds from before.
// Invariant: bounded; what there is no room for is found by another walk. Never here: whether the log
// has it, which only the database says.

import { LIMITS } from '../contract/limits.ts';

export class Backlog {
  readonly #serials = new Set<string>();
  readonly #limit: number;
  #isIncomplete: boolean;

  /** `isIncomplete`: the database has to be walked through in any case. */
  constructor(limit: number, isIncomplete: boolean) {
    this.#limit = limit;
    this.#isIncomplete = isIncomplete;
  }

  get size(): number {
    return this.#serials.size;
  }

  /** No further page of a walk fits in. */
  get isFull(): boolean {
    return this.#serials.size + LIMITS.selectionPage > this.#limit;
  }

  /** There is more in the database than is known here. */
  get isIncomplete(): boolean {
    return this.#isIncomplete;
  }

  /** Says once whether the database has to be walked through. */
  takeIncomplete(): boolean {
    const isIncomplete = this.#isIncomplete;
    this.#isIncomplete = false;
    return isIncomplete;
  }

  add(serial: string): void {
    if (this.#serials.size < this.#limit || this.#serials.has(serial)) this.#serials.add(serial);
    else this.leaveOut();
  }

  /** There was no room for something. */
  leaveOut(): void {
    this.#isIncomplete = true;
  }

  remove(serial: string): void {
    this.#serials.delete(serial);
  }

  /** The first ones, which came first. */
  first(count: number): readonly string[] {
    const found: string[] = [];
    for (const serial of this.#serials) {
      if (found.length === count) break;
      found.push(serial);
    }
    return found;
  }
}
