import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { consistencyProof, hashFromInclusion, inclusionProof, isConsistent } from './proof.ts';
import { MemoryTiles, numbered } from './testing/memory-tiles.ts';
import { subtreeHash, type Tiles, tilesAfterAppend } from './tiles.ts';
import { emptyHash, entryHash, nodeHash, parentHash } from './tree-hash.ts';

/** RFC 9162 §2.1.1, word for word. */
function treeHash(entries: readonly Uint8Array[]): Uint8Array {
  if (entries.length === 0) return emptyHash(sha256);
  if (entries.length === 1) return entryHash(sha256, entries[0]!);
  let k = 1;
  while (k * 2 < entries.length) k *= 2;
  return nodeHash(sha256, treeHash(entries.slice(0, k)), treeHash(entries.slice(k)));
}

test('hashing a tile leaves it unchanged, even in a Buffer', () => {
  const tile = Buffer.alloc(128, 7);
  parentHash(sha256, tile);
  assert.equal(tile, Buffer.alloc(128, 7));
});

test('tlog-tiles, Partial Tiles: logs of 70,000 and 256 entries match the examples', () => {
  const widths = (size: number): readonly string[] => {
    const { rows } = new MemoryTiles().append(numbered(0, size));
    const partial = [...rows].filter(([, { length }]) => length !== 8192);
    return [
      `${rows.size - partial.length} full`,
      ...partial.map(([at, row]) => `${at}: ${row.length / 32}`),
    ];
  };
  assert.equal(widths(70_000), ['274 full', '0/273: 112', '1/1: 17', '2/0: 1']);
  assert.equal(widths(256), ['1 full', '1/0: 1']);
});

test('property: a log built incrementally has the same hash and tiles as one built at once', async () => {
  const steps = fc.array(fc.integer({ min: 0, max: 300 }), { maxLength: 6 });
  await fc.assert(
    fc.property(steps, (lengths) => {
      const log = new MemoryTiles();
      for (const length of lengths) log.append(numbered(log.size, log.size + length));
      const entries = numbered(0, log.size);
      const once = new MemoryTiles().append(entries);
      assert.equal([...log.rows].sort(), [...once.rows].sort());
      assert.equal(subtreeHash(log, { start: 0, end: log.size }), treeHash(entries));
    }),
    { numRuns: 30 },
  );
});

test('property: tiles of a longer log give the hashes that the log had before', async () => {
  const log = new MemoryTiles().append(numbered(0, 1000));
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 1000 }), (size) => {
      assert.equal(subtreeHash(log, { start: 0, end: size }), treeHash(numbered(0, size)));
    }),
    { numRuns: 30 },
  );
});

/** A log of identical entries, which is cheap at any size. */
class Endless implements Tiles {
  reads = 0;
  hashes = 0;
  readonly #levels = [new Uint8Array(8192)];

  sha256 = (data: Uint8Array | string): Uint8Array => {
    this.hashes++;
    return sha256(data);
  };

  read = (level: number): Uint8Array => {
    this.reads++;
    while (this.#levels.length <= level) {
      const parent = parentHash(sha256, this.#levels.at(-1)!);
      this.#levels.push(new Uint8Array(8192).map((_, at) => parent[at % 32]!));
    }
    return this.#levels[level]!;
  };

  cost(work: () => void): readonly [reads: number, hashes: number] {
    [this.reads, this.hashes] = [0, 0];
    work();
    return [this.reads, this.hashes];
  }
}

test('proofs and appends have logarithmic cost', () => {
  const log = new Endless();
  const entry = new Uint8Array(32);
  for (const bits of [14, 20, 30, 40, 47]) {
    const size = 2 ** bits - 1;
    const levels = Math.ceil(bits / 8);
    const tree = { start: 0, end: size };
    const hash = subtreeHash(log, tree);
    const index = Math.floor(size / 3);
    const [reads, hashes] = log.cost(() => {
      const proof = inclusionProof(log, index, tree);
      assert.equal(hashFromInclusion(sha256, { index, entry, subtree: tree }, proof), hash);
    });
    assert.ok(reads <= 2 * bits && hashes <= 2 * 256 * levels, `${bits}: ${reads}, ${hashes}`);
    const subtree = { start: 0, end: index };
    const part = { ...subtree, hash: subtreeHash(log, subtree) };
    const [again, more] = log.cost(() => {
      const proof = consistencyProof(log, subtree, size);
      assert.ok(isConsistent(sha256, part, { size, hash }, proof));
    });
    assert.ok(again <= 2 * bits && more <= 2 * 256 * levels, `${bits}: ${again}, ${more}`);
    // The last entry before a power of two fills a tile on each level.
    const [appending, hashed] = log.cost(() => tilesAfterAppend(log, size, [entry]));
    assert.ok(appending <= levels && hashed <= 256 * levels, `${bits}: ${appending}, ${hashed}`);
  }
});

test('a log cannot hold more entries than an index can address', () => {
  const log = new Endless();
  assert.throws(() => tilesAfterAppend(log, 2 ** 48 - 1, [new Uint8Array(32)]), /maximum/);
});

test.run();
