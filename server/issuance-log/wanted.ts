// Which of many entries have been met in the log. It has room for a million, in 34 MB; an auditor who
// looks for more reads the log once for each million.
// Invariant: memory does not grow with what is met.

import { assert } from '../../core/lib/assert.ts';

/** 128 bits of a hash are as good as all: nobody finds another entry that shares them. */
const WORDS = 4;
const SLOTS = 2_097_152;
const STATES = { free: 0, wanted: 1, met: 2 } as const;

export class WantedEntries {
  /** Half of the slots, so that few hashes compete for one. */
  static readonly most: number = SLOTS / 2;

  readonly #words = new Uint32Array(SLOTS * WORDS);
  readonly #states = new Uint8Array(SLOTS);
  size = 0;

  add(hash: Uint8Array): void {
    const slot = this.#slotOf(hash);
    if (this.#states[slot] !== STATES.free) return;
    assert(this.size < WantedEntries.most, 'there is room');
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

  /** Undefined for what was never wanted. */
  isMet(hash: Uint8Array): boolean | undefined {
    const state = this.#states[this.#slotOf(hash)];
    return state === STATES.free ? undefined : state === STATES.met;
  }

  /** Where a hash is, or would be. */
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
