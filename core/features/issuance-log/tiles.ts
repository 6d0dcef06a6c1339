// Stores the log's hashes as tiles (c2sp.org/tlog-tiles). A level 0 tile has the hashes of 256
// entries, and each hash on a higher level covers a full tile of the level below. The nodes in
// between are recomputed when needed.
//
// Tiles are all that is stored of the tree. As the log grows, tiles get longer and new ones are
// added, but no hash ever changes. So the store has one row per tile, the longest version wins, and
// every earlier tree can still be read. An append reads at most one tile per level.
//
// `tilesAfterAppend` returns the tiles to persist with a batch. `read` may throw on a cache miss, like
// `Transaction.get`; everything here is safe to run again.
//
// Invariant: an append or a proof costs time and memory in proportion to the batch size and the
// logarithm of the log size.

import { assert } from '../../lib/assert.ts';
import { FORMAT } from './format.ts';
import { type Interval, isSubtree, nextPowerOfTwo } from './subtree.ts';
import { emptyHash, nodeHash, parentHash, type Sha256 } from './tree-hash.ts';

const { hashBytes, tileWidth } = FORMAT;

export interface Tiles {
  readonly sha256: Sha256;
  /** The concatenated hashes of an existing tile, possibly followed by later ones. */
  readonly read: (level: number, index: number) => Uint8Array;
}

export interface Tile {
  readonly level: number;
  readonly index: number;
  readonly hashes: Uint8Array;
}

/** The tiles that change when entries with these hashes follow the first `size` ones. */
export function tilesAfterAppend(
  tiles: Tiles,
  size: number,
  entries: readonly Uint8Array[],
): readonly Tile[] {
  assert(
    size + entries.length <= FORMAT.maxEntries,
    'the issuance log must not exceed its maximum number of entries',
  );
  const changed: Tile[] = [];
  let added = entries;
  let before = size;
  for (let level = 0; added.length > 0; level++) {
    const longer = lengthened(tiles, level, before, added);
    changed.push(...longer);
    const full = longer.filter(({ hashes }) => hashes.length === tileWidth * hashBytes);
    added = full.map(({ hashes }) => parentHash(tiles.sha256, hashes));
    before = Math.floor(before / tileWidth);
  }
  return changed;
}

/** The Merkle Tree Hash of a subtree; that of a log of `size` entries is over [0, size). */
export function subtreeHash(tiles: Tiles, interval: Interval): Uint8Array {
  assert(isSubtree(interval), 'the interval to hash must be a valid subtree');
  const { start, end } = interval;
  const size = end - start;
  if (size === 0) return emptyHash(tiles.sha256);
  const power = nextPowerOfTwo(size);
  if (power === size) return fullHash(tiles, start, size);
  const middle = start + power / 2;
  const right = subtreeHash(tiles, { start: middle, end });
  return nodeHash(tiles.sha256, fullHash(tiles, start, power / 2), right);
}

/** The hash of a subtree whose size is a power of two. Its parts are adjacent in one tile. */
function fullHash({ sha256, read }: Tiles, start: number, size: number): Uint8Array {
  let level = 0;
  let unit = 1;
  for (; unit * tileWidth <= size; unit *= tileWidth) level++;
  const first = start / unit;
  const from = (first % tileWidth) * hashBytes;
  const to = from + (size / unit) * hashBytes;
  const tile = read(level, Math.floor(first / tileWidth));
  assert(tile.length >= to, "the tile must match the log's size");
  return parentHash(sha256, tile.subarray(from, to));
}

/** The tiles of one level that change when these hashes follow the first `before` ones. */
function lengthened(
  tiles: Tiles,
  level: number,
  before: number,
  added: readonly Uint8Array[],
): readonly Tile[] {
  const changed: Tile[] = [];
  let index = Math.floor(before / tileWidth);
  let width = before % tileWidth;
  for (let at = 0; at < added.length; index++, width = 0) {
    const next = added.slice(at, at + tileWidth - width);
    const hashes = new Uint8Array((width + next.length) * hashBytes);
    if (width > 0) hashes.set(tiles.read(level, index).subarray(0, width * hashBytes));
    next.forEach((hash, offset) => {
      hashes.set(hash, (width + offset) * hashBytes);
    });
    changed.push({ level, index, hashes });
    at += next.length;
  }
  return changed;
}
