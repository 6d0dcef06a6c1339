// Builds proofs from this node's stored tiles, which have to be read asynchronously.
// Invariant: each tile is read once, however often the proof uses it.

import { FORMAT } from '../../../core/features/issuance-log/format.ts';
import type { Tiles } from '../../../core/features/issuance-log/tiles.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import type { LogReader } from './log-reader.ts';

const { tileWidth, hashBytes } = FORMAT;
const NO_HASH = new Uint8Array(hashBytes);
const NO_TILE = new Uint8Array(tileWidth * hashBytes);

/** `prove` runs twice, first to learn which tiles it needs, which their contents do not affect. */
export async function storedProof<T>(
  reader: Pick<LogReader, 'tile'>,
  prove: (tiles: Tiles) => T,
): Promise<T> {
  const wanted = new Map<string, readonly [level: number, index: number]>();
  const note = (level: number, index: number): Uint8Array => {
    wanted.set(`${level}/${index}`, [level, index]);
    return NO_TILE;
  };
  prove({ sha256: () => NO_HASH, read: note });
  const rows = new Map<string, Uint8Array>();
  for (const [name, at] of wanted) {
    const row = await reader.tile(...at);
    if (row === undefined) throw new Error(`the log is missing tile ${name}`);
    rows.set(name, row);
  }
  return prove({ sha256, read: (level, index) => rows.get(`${level}/${index}`)! });
}
