// A chosen batch becomes part of the log in this node's database: its tiles, where each certificate
// stands, and the batch itself.
// Invariant: all of it is written in one transaction with the votes after it, so a log that was
// broken off anywhere goes on as it is.

import type { Transaction } from '../contract/akamu.ts';
import { toBase64 } from '../lib/bytes.ts';
import {
  batchKey,
  placeKey,
  readLogged,
  serialOf,
  tileFields,
  tileHashes,
  tileKey,
} from './rows.ts';
import { grown, subtreeHash, type Tiles } from './tiles.ts';
import { entryHash } from './tree-hash.ts';
import type { Batch } from './votes.ts';

/** The tiles as this transaction has them. */
export function tilesOf(tx: Transaction, log: string): Tiles {
  const read = (level: number, index: number): Uint8Array => {
    const { kind, id } = tileKey(log, level, index);
    return tileHashes(tx.get(kind, id)!);
  };
  return { sha256: tx.primitives.sha256, read };
}

/** Writes a batch; `before`: the hash of the log up to there. Returns that of the longer log. */
export function append(
  tx: Transaction,
  log: string,
  place: number,
  batch: Batch,
  before: string,
): string {
  const { sha256 } = tx.primitives;
  const entries = batch.entries.map(readLogged);
  const tiles = tilesOf(tx, log);
  const hashes = entries.map(({ entry }) => entryHash(sha256, entry));
  for (const { level, index, hashes: longer } of grown(tiles, place, hashes)) {
    const { kind, id } = tileKey(log, level, index);
    tx.create(kind, id, tileFields(longer));
  }
  const { kind, id } = batchKey(log, place);
  tx.create(kind, id, { entries: batch.entries, voters: batch.voters, before });
  entries.forEach((entry, at) => {
    for (const name of new Set([entry.serial, serialOf(entry, place + at)])) {
      const key = placeKey(log, name);
      if (name !== '') tx.create(key.kind, key.id, { place: place + at });
    }
  });
  return toBase64(subtreeHash(tiles, { start: 0, end: place + entries.length }));
}
