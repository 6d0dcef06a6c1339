// An in-memory store for tests, with the same contract as the databases. Its data is kept on a
// `MemoryDisk`, which outlives the store as a file would.
// Invariant: arguments and results never share memory with the stored data.

import { setImmediate as nextTurn } from 'node:timers/promises';
import { matchesSelection, type Selection } from '../../core/crdt/columns.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import { BaseStore } from './base-store.ts';
import { changesOf } from './changes.ts';
import { type FoundRow, type FoundRows, isSatisfiable, keyText, rowToRecord } from './row.ts';
import { type Batch, type Query, type Store, StoreError } from './store.ts';

/** The state that survives reopening the store. */
export interface MemoryDisk {
  readonly rows: Map<string, StoredEntry>;
  readonly meta: Map<string, string>;
}

/** A row, and a private copy of its record to compare with. */
interface StoredEntry {
  readonly row: FoundRow;
  readonly record: StoredRecord;
}

export function memoryDisk(): MemoryDisk {
  return { rows: new Map(), meta: new Map() };
}

export class MemoryStore extends BaseStore implements Store {
  readonly #disk: MemoryDisk;
  #refusal: StoreError | undefined;
  #nextFailure: string | undefined;

  constructor(schema: Schema, disk: MemoryDisk = memoryDisk()) {
    super(schema);
    this.#disk = disk;
  }

  /** Makes the next commit fail as a full disk would: nothing of it is kept. */
  failNextCommit(reason: string): void {
    this.#nextFailure = reason;
  }

  commit(batch: Batch): Promise<void> {
    return this.#answer(() => {
      try {
        this.#apply(batch);
      } catch (error) {
        this.#refusal = new StoreError('stopped', String(error));
        throw error;
      }
    });
  }

  protected readRows({ keys, selections, ranges }: Query): Promise<FoundRows> {
    return this.#answer(() => {
      this.totals.reads += keys.length;
      return {
        rows: keys.map((key) => this.#disk.rows.get(keyText(key))?.row),
        selections: selections.map((selection) => this.#select(selection)),
        ranges: ranges.map(({ origin, afterSeq, limit }) => {
          return this.#page(limit, ({ dot }) => dot.origin === origin && dot.seq > afterSeq, bySeq);
        }),
      };
    });
  }

  meta(): Promise<Map<string, string>> {
    return this.#answer(() => {
      this.totals.reads++;
      return new Map(this.#disk.meta);
    });
  }

  check(): Promise<void> {
    return this.#answer(() => undefined);
  }

  async close(): Promise<void> {
    this.#refusal = new StoreError('closed');
    await nextTurn();
  }

  /** Takes effect immediately but resolves a tick later, as a database would. */
  async #answer<T>(effect: () => T): Promise<T> {
    if (this.#refusal !== undefined) throw this.#refusal;
    const answer = effect();
    await nextTurn();
    return answer;
  }

  #apply(batch: Batch): void {
    const changes = changesOf(this.schema, batch);
    if (this.#nextFailure !== undefined) throw new StoreError('failed', this.#nextFailure);
    const { rows, meta } = this.#disk;
    for (const [kind, id, origin, seq, , , , , fields] of changes.rows) {
      const row: FoundRow = [kind, id, origin, seq, fields];
      rows.set(keyText({ kind, id }), { row, record: rowToRecord(...row) });
    }
    for (const key of changes.forget) rows.delete(keyText(key));
    for (const [name, value] of changes.put) meta.set(name, value);
    for (const name of changes.drop) meta.delete(name);
    this.countCommit(batch.records.length);
  }

  #select(selection: Selection): FoundRow[] {
    if (!isSatisfiable(selection)) return [];
    const { kind, afterId, limit } = selection;
    const isWanted = (record: StoredRecord): boolean => {
      const isBeyond = afterId === undefined || compareBytes(record.id, afterId) > 0;
      return (
        isBeyond &&
        record.kind === kind &&
        matchesSelection(this.schema.columnsOf(record), selection)
      );
    };
    return this.#page(
      limit,
      isWanted,
      (a, b) => this.schema.compareIn(selection, a, b) || byId(a, b),
    );
  }

  #page(
    limit: number,
    wanted: (record: StoredRecord) => boolean,
    order: (a: StoredRecord, b: StoredRecord) => number = byId,
  ): FoundRow[] {
    const entries = [...this.#disk.rows.values()].filter(({ record }) => wanted(record));
    const page = entries.sort((a, b) => order(a.record, b.record)).slice(0, limit);
    return page.map(({ row }) => row);
  }
}

function byId(a: StoredRecord, b: StoredRecord): number {
  return compareBytes(a.id, b.id);
}

function bySeq(a: StoredRecord, b: StoredRecord): number {
  return a.dot.seq - b.dot.seq || compareBytes(a.kind, b.kind) || byId(a, b);
}

/** UTF-8 order, which differs from UTF-16 code unit order above U+FFFF. */
function compareBytes(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}
