// Merkle Tree hashing (RFC 9162 §2.1.1). Leaves and interior nodes have different prefix bytes, so
// one cannot be mistaken for the other. The hash function is injected and synchronous.

import type { Primitives } from '../../lib/primitives.ts';
import { FORMAT } from './format.ts';

export type Sha256 = Primitives['sha256'];

const { hashBytes } = FORMAT;
const NO_BYTES = new Uint8Array(0);
/** A shared buffer for hashing interior nodes, which saves an allocation for each. */
const NODE = new Uint8Array(1 + 2 * hashBytes).fill(1, 0, 1);

/** Untrusted input must pass this before it is hashed with other hashes. */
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

/** The root hash of the concatenated `hashes`. Their number must be a power of two. */
export function parentHash(sha256: Sha256, hashes: Uint8Array): Uint8Array {
  // A Buffer's `slice` would not copy.
  const parent = new Uint8Array(hashes);
  for (let size = hashes.length; size > hashBytes; size /= 2) {
    for (let at = 0; at < size; at += 2 * hashBytes) {
      const middle = at + hashBytes;
      const pair = [parent.subarray(at, middle), parent.subarray(middle, at + 2 * hashBytes)];
      parent.set(nodeHash(sha256, pair[0]!, pair[1]!), at / 2);
    }
  }
  return parent.slice(0, hashBytes);
}
