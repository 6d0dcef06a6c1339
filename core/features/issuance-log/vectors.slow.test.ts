// The accumulated vectors of the draft (Subtree Test Vectors): every subtree, proof and covering of
// all trees of up to 130 entries.

import { createHash } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toHex } from '../../lib/bytes.ts';
import { consistencyProof, inclusionProof, type Proof } from './proof.ts';
import { coveringSubtrees, type Interval, isSubtree } from './subtree.ts';
import { MemoryTiles, numbered } from './testing/memory-tiles.ts';
import { subtreeHash, type Tiles } from './tiles.ts';

const MAX_SIZE = 130;
const log = new MemoryTiles().append(numbered(0, MAX_SIZE));
/** The same few thousand nodes are hashed millions of times. */
const known = new Map<string, Uint8Array>();
const tiles: Tiles = {
  read: log.read,
  sha256: (data) => {
    const key = Buffer.from(data as Uint8Array).toString('latin1');
    let hash = known.get(key);
    if (hash === undefined) known.set(key, (hash = log.sha256(data)));
    return hash;
  },
};

function intervals(max: number): readonly Interval[] {
  return Array.from({ length: max + 1 }, (_, end) => {
    return Array.from({ length: end + 1 }, (_, start) => ({ start, end }));
  }).flat();
}

const ALL = intervals(MAX_SIZE);
const SUBTREES = ALL.filter(isSubtree);

function accumulated(lines: Iterable<string>): string {
  const hash = createHash('sha256');
  for (const line of lines) hash.update(`${line}\n`);
  return hash.digest('hex');
}

function text({ start, end }: Interval): string {
  return `[${start}, ${end})`;
}

function proofText(proof: Proof): string {
  return proof.map((hash) => ` ${toHex(hash)}`).join('');
}

test('Subtree Hashes', () => {
  assert.is(
    accumulated(SUBTREES.map((it) => `${text(it)} ${toHex(subtreeHash(tiles, it))}`)),
    'b82806ad4265bb151c1119c0f4db437bb4d1a1f887b3a7fba1cd4ebf552e3e81',
  );
});

test('Subtree Inclusion Proofs', () => {
  function* lines(): Iterable<string> {
    for (const it of SUBTREES) {
      for (let index = it.start; index < it.end; index++) {
        yield `${index} ${text(it)}${proofText(inclusionProof(tiles, index, it))}`;
      }
    }
  }
  assert.is(
    accumulated(lines()),
    'ac2a8f989e44d99e399db448050ff5f19757df53cfb716aa81015d3955d8163f',
  );
});

test('Subtree Consistency Proofs', () => {
  function* lines(): Iterable<string> {
    for (let size = 0; size <= MAX_SIZE; size++) {
      for (const it of SUBTREES.filter(({ end }) => end <= size)) {
        yield `${text(it)} ${size}${proofText(consistencyProof(tiles, it, size))}`;
      }
    }
  }
  assert.is(
    accumulated(lines()),
    '10fa99b37bf9bf9ffa26b412fbd98bd75363256d0b75d61bc4538b9c9c5a0a74',
  );
});

test('Efficient Covering Subtrees', () => {
  assert.is(
    accumulated(ALL.map((it) => coveringSubtrees(it).map(text).join(' '))),
    '7fd9c8b926e9d2b5cf831560e8ce295a5ef97ad5c5ede4ea0dea28a8c8fc8bb0',
  );
});

test.run();
