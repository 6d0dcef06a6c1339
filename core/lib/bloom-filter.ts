// A Bloom filter (Bloom 1970) for strings, in bounded memory. It grows by adding ever larger tables
// (Almeida et al. 2007, Scalable Bloom Filters), so a new node, or one of hundreds in the
// simulator, does not allocate room for ten million strings.
// Invariant: there are no false negatives. The false positive rate grows with the number of
// strings. Never here: removing a string, or secrets, because the hash has no key.

import { assert } from './assert.ts';

/** Bits set for each string. */
const PROBES = 4;
/** A table is full at this many bits per string, which gives 1 false positive in 12,000. */
const BITS_PER_TEXT = 40;
const FIRST_BITS = 65_536;
/** The size ratio between one table and the previous one. */
const GROWTH = 16;

export class BloomFilter {
  readonly #size: number;
  /** Bit arrays, newest first. */
  #tables: readonly Uint8Array[] = [];
  /** How many more strings fit into the newest table. */
  #remainingCapacity = 0;

  /**
   * `size` is the number of bits in the last and largest table, a power of two. That table takes
   * all further strings. At 10 bits per string, it gives 1 false positive in 85.
   */
  constructor(size: number) {
    assert(
      size >= 8 && size <= 2 ** 31 && (size & (size - 1)) === 0,
      "a Bloom filter's size must be a power of two from 8 to 2^31",
    );
    this.#size = size;
    this.clear();
  }

  add(text: string): void {
    const [start, stride] = hashes(text);
    if (this.#mayHold(start, stride)) return;
    if (this.#remainingCapacity === 0) this.#grow(this.#tables[0]!.length * 8 * GROWTH);
    this.#remainingCapacity--;
    const table = this.#tables[0]!;
    const mask = table.length * 8 - 1;
    for (let i = 0; i < PROBES; i++) {
      const bit = (start + i * stride) & mask;
      table[bit >>> 3]! |= 1 << (bit & 7);
    }
  }

  /** False means that the string was certainly not added. */
  mayHold(text: string): boolean {
    const [start, stride] = hashes(text);
    return this.#mayHold(start, stride);
  }

  clear(): void {
    this.#tables = [];
    this.#grow(FIRST_BITS);
  }

  #mayHold(start: number, stride: number): boolean {
    for (const table of this.#tables) if (isSet(table, start, stride)) return true;
    return false;
  }

  #grow(wanted: number): void {
    const bits = Math.min(wanted, this.#size);
    this.#tables = [new Uint8Array(bits / 8), ...this.#tables];
    this.#remainingCapacity =
      bits === this.#size ? Number.POSITIVE_INFINITY : Math.floor(bits / BITS_PER_TEXT);
  }
}

function isSet(table: Uint8Array, start: number, stride: number): boolean {
  const mask = table.length * 8 - 1;
  for (let i = 0; i < PROBES; i++) {
    const bit = (start + i * stride) & mask;
    if (((table[bit >>> 3]! >> (bit & 7)) & 1) === 0) return false;
  }
  return true;
}

/** Two hashes from which the others are derived (Kirsch, Mitzenmacher 2006): FNV-1a, mixed. */
function hashes(text: string): readonly [start: number, stride: number] {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return [mixed(hash), mixed(hash ^ text.length ^ 0x9e3779b9) | 1];
}

/** MurmurHash3's finalizer: every input bit affects every output bit. */
function mixed(hash: number): number {
  let h = hash;
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}
