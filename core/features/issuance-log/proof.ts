// Builds and verifies inclusion and consistency proofs (MTC, Subtree Inclusion Proofs and Subtree
// Consistency Proofs).
// Invariant: verification needs only its arguments, and follows the draft step by step.

import { assert } from '../../lib/assert.ts';
import { equalBytes } from '../../lib/bytes.ts';
import { type Interval, isSubtree, nextPowerOfTwo } from './subtree.ts';
import { subtreeHash, type Tiles } from './tiles.ts';
import { emptyHash, isHash, nodeHash, type Sha256 } from './tree-hash.ts';

export type Proof = readonly Uint8Array[];

/** Proves that the entry at `index` is in a subtree. */
export function inclusionProof(tiles: Tiles, index: number, subtree: Interval): Proof {
  assert(
    isSubtree(subtree) && subtree.start <= index && index < subtree.end,
    'an inclusion proof must be for an entry within a valid subtree',
  );
  return proofWithin(tiles, { start: index, end: index + 1 }, subtree);
}

/** Proves that a subtree is part of the log of `size` entries. */
export function consistencyProof(tiles: Tiles, subtree: Interval, size: number): Proof {
  assert(
    isSubtree(subtree) && subtree.end <= size,
    'a consistency proof must be for a valid subtree within the log',
  );
  return subtree.start === subtree.end ? [] : proofWithin(tiles, subtree, { start: 0, end: size });
}

/** SUBTREE_SUBPROOF, from the root down: an inclusion proof is one for a subtree of one entry. */
function proofWithin(tiles: Tiles, subtree: Interval, tree: Interval): Proof {
  const proof: Uint8Array[] = [];
  let { start } = subtree;
  let { start: from, end: to } = tree;
  while (start !== from || subtree.end !== to) {
    const middle = from + nextPowerOfTwo(to - from) / 2;
    const isLeft = subtree.end <= middle;
    const other = isLeft ? { start: middle, end: to } : { start: from, end: middle };
    proof.push(subtreeHash(tiles, other));
    if (isLeft) to = middle;
    else from = middle;
    // If the subtree spans both sides, continue with its right part.
    start = Math.max(start, from);
  }
  // The verifier knows the subtree's hash, but not the hashes of its parts.
  if (start !== subtree.start) proof.push(subtreeHash(tiles, { start: from, end: to }));
  return proof.reverse();
}

/** The subtree hash that an inclusion proof implies; undefined if the proof is malformed. */
export function hashFromInclusion(
  sha256: Sha256,
  { index, entry, subtree }: { index: number; entry: Uint8Array; subtree: Interval },
  proof: Proof,
): Uint8Array | undefined {
  const { start, end } = subtree;
  if (!isSubtree(subtree) || !Number.isSafeInteger(index)) return undefined;
  if (index < start || index >= end) return undefined;
  if (![entry, ...proof].every(isHash)) return undefined;
  let first = index - start;
  let last = end - start - 1;
  let hash = entry;
  for (const other of proof) {
    if (last === 0) return undefined;
    if (isOdd(first) || first === last) {
      hash = nodeHash(sha256, other, hash);
      for (; !isOdd(first); first /= 2) last = half(last);
    } else hash = nodeHash(sha256, hash, other);
    first = half(first);
    last = half(last);
  }
  return last === 0 ? hash : undefined;
}

/** Verifies a proof that the subtree is part of the log. */
export function isConsistent(
  sha256: Sha256,
  subtree: Interval & { readonly hash: Uint8Array },
  log: { readonly size: number; readonly hash: Uint8Array },
  proof: Proof,
): boolean {
  const { start, end } = subtree;
  if (!isSubtree(subtree) || !isSubtree({ start: 0, end: log.size }) || end > log.size)
    return false;
  if (![subtree.hash, ...proof].every(isHash)) return false;
  if (start === end) return proof.length === 0 && equalBytes(subtree.hash, emptyHash(sha256));
  let first = start;
  let last = end - 1;
  let top = log.size - 1;
  const up = (): void => {
    [first, last, top] = [half(first), half(last), half(top)];
  };
  const isAtEnd = last === top;
  while (first !== last && (isAtEnd || isOdd(last))) up();
  const isNode = first === last;
  const begin = isNode ? subtree.hash : proof[0];
  if (begin === undefined) return false;
  let part = begin;
  let rootHash = begin;
  for (const other of isNode ? proof : proof.slice(1)) {
    if (top === 0) return false;
    if (isOdd(last) || last === top) {
      if (first < last) part = nodeHash(sha256, other, part);
      rootHash = nodeHash(sha256, other, rootHash);
      while (!isOdd(last)) up();
    } else rootHash = nodeHash(sha256, rootHash, other);
    up();
  }
  return top === 0 && equalBytes(part, subtree.hash) && equalBytes(rootHash, log.hash);
}

function isOdd(number: number): boolean {
  return number % 2 === 1;
}

function half(number: number): number {
  return Math.floor(number / 2);
}
