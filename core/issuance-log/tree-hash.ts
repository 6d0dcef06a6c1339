// How a Merkle Tree is hashed (RFC 9162 §2.1.1): entries and nodes begin with different bytes, so
// that none can be taken for the other.
// Invariant: the hash function is handed in and synchronous.

import type { Primitives } from '../contract/primitives.ts';
import { FORMAT } from './format.ts';

export type Sha256 = Primitives['sha256'];

const { hashBytes } = FORMAT;
const NO_BYTES = new Uint8Array(0);
/** Where nodes are put together, one after the other: an array for each would cost more. */
const NODE = new Uint8Array(1 + 2 * hashBytes).fill(1, 0, 1);

/** What comes from outside must be this before it is hashed with others. */
export function isHash({ length }: Uint8Array): boolean {
  return length === hashBytes;
}

export function emptyHash(sha256: Sha256): Uint8Array {
  return sha256(NO_BYTES);
}

export function entryHash(sha256: Sha256, entry: Uint8Array): Uint8Array {
  const leaf = new Uint8Array(1 + entry.length);
  leaf.set(entry, 1);
  return sha256(leaf);
}

export function nodeHash(sha256: Sha256, left: Uint8Array, right: Uint8Array): Uint8Array {
  NODE.set(left, 1);
  NODE.set(right, 1 + hashBytes);
  return sha256(NODE);
}

/** The hash above so many neighbours, one after the other in `hashes`: a power of two of them. */
export function hashAbove(sha256: Sha256, hashes: Uint8Array): Uint8Array {
  const above = hashes.slice();
  for (let size = hashes.length; size > hashBytes; size /= 2) {
    for (let at = 0; at < size; at += 2 * hashBytes) {
      const middle = at + hashBytes;
      const pair = [above.subarray(at, middle), above.subarray(middle, at + 2 * hashBytes)];
      above.set(nodeHash(sha256, pair[0]!, pair[1]!), at / 2);
    }
  }
  return above.slice(0, hashBytes);
}
