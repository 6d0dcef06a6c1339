// The issuance log as it lies in this node's database, for whoever serves or checks it.
// Invariant: reads a few rows at a time, however long the log is; a row that is not there yet is
// undefined. Never here: HTTP, formats of the drafts, writing.

import { FORMAT } from '../../core/issuance-log/format.ts';
import {
  batchesFrom,
  type Checkpoint,
  checkpointKey,
  checkpointOf,
  entriesOfTile,
  type LoggedEntry,
  placeKey,
  placeOf,
  tileHashes,
  tileKey,
} from '../../core/issuance-log/rows.ts';
import type { Store } from './store.ts';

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

  /** The hashes of a tile, one after the other. It may have more than the checkpoint speaks of. */
  async tile(level: number, index: number): Promise<Uint8Array | undefined> {
    const [record] = await this.#store.load([tileKey(this.#log, level, index)]);
    return record && tileHashes(record);
  }

  /** What stands in a tile of level 0: up to 256 entries from `256 * index` on. */
  async entries(index: number): Promise<readonly LoggedEntry[]> {
    const found: LoggedEntry[] = [];
    // One batch may fill the tile, or each has one entry: more are read while it is not full.
    for (let limit = 1; found.length < FORMAT.tileWidth; limit *= 2) {
      const place = index * FORMAT.tileWidth + found.length;
      const batches = await this.#store.select(batchesFrom(this.#log, place, limit));
      const more = entriesOfTile(this.#log, index, batches);
      if (more.length === 0) break;
      found.push(...more);
    }
    return found;
  }

  /** Where a certificate stands in the log. */
  async place(serial: string): Promise<number | undefined> {
    const [record] = await this.#store.load([placeKey(this.#log, serial)]);
    return record && placeOf(record);
  }
}
