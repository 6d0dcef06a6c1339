// What the core gets of the host: its clocks, and unpredictable bytes.
// Invariant: monotonic time never goes back, wall time may; no byte is handed out twice.

import { randomFillSync } from 'node:crypto';
import type { Now } from '../core/lib/time.ts';

/** What a driver hands the core with every input. Whole milliseconds. */
export function hostNow(): Now {
  return { wallMs: Date.now(), monoMs: Math.floor(performance.now()) };
}

/** Bytes are drawn in blocks: one call for each request costs more than the bytes do. */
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
