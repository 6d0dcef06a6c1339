import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { equalBytes } from '../../lib/bytes.ts';
import {
  consistencyProof,
  hashFromInclusion,
  inclusionProof,
  isConsistent,
  type Proof,
} from './proof.ts';
import { type Interval, isSubtree } from './subtree.ts';
import { MemoryTiles, numbered } from './testing/memory-tiles.ts';
import { subtreeHash } from './tiles.ts';
import { entryHash } from './tree-hash.ts';

const SIZE = 700;
const log = new MemoryTiles().append(numbered(0, SIZE));
const { sha256 } = log;
const hashes = numbered(0, SIZE).map((entry) => entryHash(sha256, entry));

/** A non-empty subtree of the log, whose start is derived from its size. */
const subtrees = fc
  .record({ size: fc.integer({ min: 1, max: SIZE }), place: fc.nat(SIZE) })
  .map(({ size, place }): Interval => {
    const power = 2 ** Math.ceil(Math.log2(size));
    const start = power * (place % (Math.floor((SIZE - size) / power) + 1));
    return { start, end: start + size };
  });

/** Corrupted variants of a proof. */
function altered(proof: Proof, at: number): readonly Proof[] {
  const one = proof[at % Math.max(proof.length, 1)];
  const extra = [
    [...proof, hashes[at]!],
    [hashes[at]!, ...proof],
  ];
  if (one === undefined) return extra;
  const index = proof.indexOf(one);
  const mutated = one.map((byte, index) => (index === at % 32 ? byte ^ 1 : byte));
  const others = [mutated, one.subarray(1), new Uint8Array(33)];
  return [
    ...extra,
    ...others.map((other) => proof.with(index, other)),
    proof.toSpliced(index, 1),
    proof.slice(1),
  ];
}

test('property: an inclusion proof gives the hash of its subtree, and no altered one does', async () => {
  await fc.assert(
    fc.property(subtrees, fc.nat(), fc.nat(SIZE - 1), (subtree, inside, at) => {
      assert.ok(isSubtree(subtree));
      const hash = subtreeHash(log, subtree);
      const index = subtree.start + (inside % (subtree.end - subtree.start));
      const proof = inclusionProof(log, index, subtree);
      const proves = (index: number, entry: Uint8Array, proof: Proof): boolean => {
        const found = hashFromInclusion(sha256, { index, entry, subtree }, proof);
        return found !== undefined && equalBytes(found, hash);
      };
      assert.ok(proves(index, hashes[index]!, proof));
      for (const wrong of altered(proof, at)) assert.not.ok(proves(index, hashes[index]!, wrong));
      if (at === index) return;
      assert.not.ok(proves(at, hashes[index]!, proof), 'another place');
      assert.not.ok(proves(index, hashes[at]!, proof), 'another entry');
    }),
    { numRuns: 200 },
  );
});

test('property: a consistency proof holds for its subtree and log, and no altered one does', async () => {
  await fc.assert(
    fc.property(subtrees, fc.nat(), fc.nat(SIZE - 1), (subtree, beyond, at) => {
      const size = subtree.end + (beyond % (SIZE - subtree.end + 1));
      const part = { ...subtree, hash: subtreeHash(log, subtree) };
      const tree = { size, hash: subtreeHash(log, { start: 0, end: size }) };
      const proof = consistencyProof(log, subtree, size);
      assert.ok(isConsistent(sha256, part, tree, proof));
      for (const wrong of altered(proof, at)) {
        assert.not.ok(isConsistent(sha256, part, tree, wrong));
      }
      const other = hashes[at]!;
      if (equalBytes(other, part.hash) || equalBytes(other, tree.hash)) return;
      assert.not.ok(isConsistent(sha256, { ...part, hash: other }, tree, proof));
      assert.not.ok(isConsistent(sha256, part, { ...tree, hash: other }, proof));
    }),
    { numRuns: 200 },
  );
});

test('an invalid subtree, or one from another log, proves nothing', () => {
  const entry = hashes[6]!;
  const subtree = { start: 6, end: 9 };
  assert.is(hashFromInclusion(sha256, { index: 6, entry, subtree }, []), undefined);
  for (const index of [3, 8, 6.5]) {
    const around = { start: 4, end: 8 };
    const proof = inclusionProof(log, 6, around);
    const found = hashFromInclusion(sha256, { index, entry, subtree: around }, proof);
    assert.not.equal(found, subtreeHash(log, around), `${index}`);
  }
  const hash = subtreeHash(log, { start: 0, end: 8 });
  assert.not.ok(isConsistent(sha256, { start: 0, end: 8, hash }, { size: 7, hash }, []));
  const nothing = { start: 5, end: 5, hash: sha256('') };
  assert.ok(isConsistent(sha256, nothing, { size: 8, hash }, consistencyProof(log, nothing, 8)));
  assert.not.ok(isConsistent(sha256, nothing, { size: 8, hash }, [entry]));
  assert.not.ok(isConsistent(sha256, { ...nothing, hash }, { size: 8, hash }, []));
});

test.run();
