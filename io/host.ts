// The host's clocks and randomness, as the core receives them.
// Invariant: monotonic time never goes back, but wall time may; no random byte is used twice.

import { randomFillSync } from 'node:crypto';
import type { Now } from '../core/lib/time.ts';

/** The time that a driver passes to the core with every input, in whole milliseconds. */
export function hostNow(): Now {
  return { wallMs: Date.now(), monoMs: Math.floor(performance.now()) };
}

/** Random bytes are drawn in blocks, because a call per request costs more than the bytes. */
const BLOCK = 8192;
let block = new Uint8Array(0);
let used = 0;

/** `length` fresh bytes, at most a block. */
export function entropy(length: number): Uint8Array {
  if (used + length > block.length) {
    block = randomFillSync(new Uint8Array(BLOCK));
    used = 0;
  }
  used += length;
  return block.subarray(used - length, used);
}
