// A queue whose owners take turns (round robin), so that one with many entries delays the others
// by only one entry each.
// Invariant: between two turns of an owner that has entries, no other owner has more than one.

import { assert } from '../lib/assert.ts';

export class FairQueue<T> {
  /** By owner, in the order of their turns. Each owner's entries are oldest first, and never empty. */
  readonly #byOwner = new Map<string, T[]>();

  get isEmpty(): boolean {
    return this.#byOwner.size === 0;
  }

  push(owner: string, entry: T): void {
    this.#byOwner.getOrInsert(owner, []).push(entry);
  }

  /** Takes the oldest entry of the owner whose turn it is. */
  shift(): T | undefined {
    for (const [owner, entries] of this.#byOwner) {
      this.#byOwner.delete(owner);
      if (entries.length > 1) this.#byOwner.set(owner, entries);
      return entries.shift();
    }
    return undefined;
  }

  remove(owner: string, entry: T): void {
    const entries = this.#byOwner.get(owner) ?? [];
    const at = entries.indexOf(entry);
    assert(at >= 0, 'an entry must be in the queue to be removed');
    entries.splice(at, 1);
    if (entries.length === 0) this.#byOwner.delete(owner);
  }

  /**
   * The entry to drop when the queue is full and `owner` has a new one: the newest entry of the
   * owner that has the most. Undefined if `owner` would then have the most itself.
   */
  surplusFor(owner: string): T | undefined {
    let most = (this.#byOwner.get(owner)?.length ?? 0) + 1;
    let surplus: T | undefined;
    for (const entries of this.#byOwner.values()) {
      if (entries.length <= most) continue;
      most = entries.length;
      surplus = entries.at(-1);
    }
    return surplus;
  }
}
