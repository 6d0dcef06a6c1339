// Reads the issuance log from this node's database, for serving or verifying it.
// Invariant: reads a few rows at a time, however long the log is. A row that does not exist yet is
// undefined. Never here: HTTP, the drafts' wire formats, writing.

import { FORMAT } from '../../../core/features/issuance-log/format.ts';
import {
  batchesFrom,
  type Checkpoint,
  checkpointKey,
  checkpointOf,
  entriesOfTile,
  indexKey,
  type LoggedEntry,
  readIndex,
  tileHashes,
  tileKey,
} from '../../../core/features/issuance-log/rows.ts';
import type { Tiles } from '../../../core/features/issuance-log/tiles.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import type { Store } from '../../../io/store/store.ts';

const { tileWidth, hashBytes } = FORMAT;
const NO_HASH = new Uint8Array(hashBytes);
const NO_TILE = new Uint8Array(tileWidth * hashBytes);

export class LogReader {
  readonly #store: Pick<Store, 'load' | 'select'>;
  readonly #log: string;

  /** `log`: `LogPolicy.id`. */
  constructor(store: Pick<Store, 'load' | 'select'>, log: string) {
    this.#store = store;
    this.#log = log;
  }

  /** The newest signed checkpoint; all tiles and entries up to its size are there. */
  async checkpoint(): Promise<Checkpoint | undefined> {
    const [record] = await this.#store.load([checkpointKey(this.#log)]);
    return record && checkpointOf(record);
  }

  /** A tile's hashes, concatenated. There may be more than the checkpoint covers. */
  async tile(level: number, index: number): Promise<Uint8Array | undefined> {
    const [record] = await this.#store.load([tileKey(this.#log, level, index)]);
    return record && tileHashes(record);
  }

  /** The entries of a level-0 tile: up to 256, starting at `256 * index`. */
  async entries(index: number): Promise<readonly LoggedEntry[]> {
    const found: LoggedEntry[] = [];
    // A batch holds anything from one entry to a whole tile, so read until the tile is full.
    for (let limit = 1; found.length < FORMAT.tileWidth; limit *= 2) {
      const entryIndex = index * FORMAT.tileWidth + found.length;
      const batches = await this.#store.select(batchesFrom(this.#log, entryIndex, limit));
      const more = entriesOfTile(this.#log, index, batches);
      if (more.length === 0) break;
      found.push(...more);
    }
    return found;
  }

  /** A certificate's index in the log. */
  async findIndex(serial: string): Promise<number | undefined> {
    const [record] = await this.#store.load([indexKey(this.#log, serial)]);
    return record && readIndex(record);
  }
}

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
