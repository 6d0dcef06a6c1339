// Tracks which of a set of wanted entries have been found in the log. It holds a million in 34 MB;
// an auditor that wants more reads the log once per million.
// Invariant: memory does not grow with the size of the log.

import { assert } from '../../../../core/lib/assert.ts';

/** 128 bits of a hash are enough: finding another entry that shares them is infeasible. */
const WORDS = 4;
const SLOTS = 2_097_152;
const STATES = { free: 0, wanted: 1, met: 2 } as const;

export class WantedEntries {
  /** Half of the slots, to keep collisions rare. */
  static readonly capacity: number = SLOTS / 2;

  readonly #words = new Uint32Array(SLOTS * WORDS);
  readonly #states = new Uint8Array(SLOTS);
  size = 0;

  add(hash: Uint8Array): void {
    const slot = this.#slotOf(hash);
    if (this.#states[slot] !== STATES.free) return;
    assert(
      this.size < WantedEntries.capacity,
      'the set of wanted log entries must not exceed its capacity',
    );
    for (let word = 0; word < WORDS; word++) {
      this.#words[slot * WORDS + word] = wordOf(hash, word);
    }
    this.#states[slot] = STATES.wanted;
    this.size++;
  }

  meet(hash: Uint8Array): void {
    const slot = this.#slotOf(hash);
    if (this.#states[slot] === STATES.wanted) this.#states[slot] = STATES.met;
  }

  /** Undefined if the hash was never added. */
  isMet(hash: Uint8Array): boolean | undefined {
    const state = this.#states[this.#slotOf(hash)];
    return state === STATES.free ? undefined : state === STATES.met;
  }

  /** The slot that holds a hash, or the free slot where it belongs. */
  #slotOf(hash: Uint8Array): number {
    let slot = wordOf(hash, 0) % SLOTS;
    while (this.#states[slot] !== STATES.free && !this.#has(slot, hash)) slot = (slot + 1) % SLOTS;
    return slot;
  }

  #has(slot: number, hash: Uint8Array): boolean {
    for (let word = 0; word < WORDS; word++) {
      if (this.#words[slot * WORDS + word] !== wordOf(hash, word)) return false;
    }
    return true;
  }
}

function wordOf(hash: Uint8Array, word: number): number {
  const at = 4 * word;
  return ((hash[at]! << 24) | (hash[at + 1]! << 16) | (hash[at + 2]! << 8) | hash[at + 3]!) >>> 0;
}
