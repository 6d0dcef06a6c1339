// Synchronous operations on an open SQLite database, with prepared statements and one transaction
// per commit. Rows are passed as flat lists, which are cheap to send between threads.
// Invariant: after a failed commit, every further call throws.

import type { RangeQuery, Selection } from '../../../core/crdt/columns.ts';
import type { Changes } from '../changes.ts';
import { type Cell, type FoundRow, type FoundRows, ROW_CELLS, TERM_CELLS } from '../row.ts';
import { type SqliteInfo, StoreError } from '../store.ts';
import { RECORD_COLUMNS } from './conditions.ts';
import type { SqliteStatement } from './sqlite-driver.ts';
import { type OpenDatabase, openDatabase, rollBack, type SqliteOptions } from './sqlite-open.ts';
import { selectionQuery } from './sqlite-select.ts';

/** The long lists are flat: the rows of each table concatenated, and kind/id pairs. */
export interface PackedBatch extends Pick<Changes, 'stale' | 'outdated' | 'put' | 'drop'> {
  readonly rows: readonly Cell[];
  readonly terms: readonly Cell[];
  readonly forget: readonly string[];
}

// Most upserts change neither owner, name nor expiry. Leaving those columns alone leaves their
// indexes alone; where one did change, nothing happens here and the second statement runs.
const INSERT = `INSERT INTO records VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)
  ON CONFLICT (kind, id) DO UPDATE SET
    origin = excluded.origin, seq = excluded.seq, state = excluded.state, fields = excluded.fields`;
const UPSERT_USUAL = `${INSERT} WHERE owner IS excluded.owner AND name IS excluded.name
    AND expires_ms IS excluded.expires_ms`;
const UPSERT_ALL = `${INSERT}, owner = excluded.owner, name = excluded.name,
    expires_ms = excluded.expires_ms`;
const AFTER = `SELECT ${RECORD_COLUMNS} FROM records
  WHERE origin = ? AND seq > ? ORDER BY seq, kind, id LIMIT ?`;
// With `SELECT *`, SQLite would copy the source's indexes too, with any damage that they have.
const COPY_SOURCE = `INSERT OR REPLACE INTO records
    SELECT kind, id, origin, seq, owner, name, state, expires_ms, fields FROM source.records;
  INSERT OR IGNORE INTO search_terms SELECT term, at_ms, id FROM source.search_terms`;

export const TERMS_AT_ONCE = 10;

export class SqliteDatabase {
  readonly #opened: OpenDatabase;
  readonly #statements = new Map<string, SqliteStatement>();
  #failure: string | undefined;
  #isBulk = false;

  constructor(file: string, options: SqliteOptions) {
    this.#opened = openDatabase(file, options);
  }

  get info(): SqliteInfo {
    return this.#opened.info;
  }

  /** Writes the batch atomically and durably. After a failure, every further call throws. */
  commit(batch: PackedBatch): void {
    this.#requireHealthy();
    try {
      if (!this.#isBulk) this.#statement('BEGIN IMMEDIATE').run();
      this.#write(batch);
      if (!this.#isBulk) this.#statement('COMMIT').run();
      this.#opened.requireInPlace();
    } catch (error) {
      this.#failure = String(error);
      rollBack(this.#opened.database);
      throw error;
    }
  }

  beginBulk(file?: string): void {
    this.#requireHealthy();
    this.#opened.tuneFor('bulk');
    // Without a file, an empty database gives `endBulk` something to detach.
    this.#statement('ATTACH ? AS source').run(file ?? ':memory:');
    this.#statement('BEGIN').run();
    this.#isBulk = true;
    if (file !== undefined) this.#opened.database.exec(COPY_SOURCE);
  }

  endBulk(): void {
    this.#requireHealthy();
    this.#opened.database.exec('COMMIT; DETACH source');
    this.#isBulk = false;
    this.#opened.tuneFor('commits');
  }

  /** `keys` alternates kinds and ids. Returns a row or undefined for each pair. */
  load(keys: readonly string[]): (FoundRow | undefined)[] {
    const get = this.#statement(`SELECT ${RECORD_COLUMNS} FROM records WHERE kind = ? AND id = ?`);
    const found: (FoundRow | undefined)[] = [];
    for (let at = 0; at < keys.length; at += 2) {
      found.push(get.get(keys[at], keys[at + 1]) as FoundRow | undefined);
    }
    return found;
  }

  select(selection: Selection): FoundRow[] {
    const { sql, parameters } = selectionQuery(selection);
    return this.#statement(sql).all(...parameters) as FoundRow[];
  }

  after(origin: string, seq: number, limit: number): FoundRow[] {
    return this.#statement(AFTER).all(origin, seq, limit) as FoundRow[];
  }

  /** Several queries at once. A null selection is one that no row can match. */
  read(
    keys: readonly string[],
    selections: readonly (Selection | null)[],
    ranges: readonly RangeQuery[],
  ): FoundRows {
    return {
      rows: this.load(keys),
      selections: selections.map((selection) => (selection ? this.select(selection) : [])),
      ranges: ranges.map(({ origin, afterSeq, limit }) => this.after(origin, afterSeq, limit)),
    };
  }

  meta(): [key: string, value: string][] {
    return this.#statement('SELECT key, value FROM meta').all() as [string, string][];
  }

  check(): void {
    this.#statement('SELECT count(*) FROM migrations').get();
  }

  /**
   * Checkpoints the WAL once it is large enough. Call this after responding to a commit. An
   * operator's concurrent read only delays the checkpoint.
   */
  checkpointWhenDue(): void {
    if (this.#failure !== undefined || this.#isBulk || !this.#opened.isWalFull()) return;
    this.#opened.database.exec('PRAGMA wal_checkpoint(PASSIVE)');
  }

  /** Unlike `secure_delete`, this also erases what earlier writes left in unused space. */
  vacuum(): void {
    this.#requireHealthy();
    this.#opened.database.exec('VACUUM');
    const isBusy = this.#statement('PRAGMA wal_checkpoint(TRUNCATE)').get()?.[0];
    if (isBusy) throw new StoreError('failed', 'another connection is reading the old data');
  }

  close(): void {
    this.#failure = 'closed';
    this.#opened.release();
  }

  #write({ rows, terms, stale, outdated, forget, put, drop }: PackedBatch): void {
    this.#runEach('DELETE FROM search_terms WHERE term = ? AND at_ms = ? AND id = ?', stale);
    const upsert = this.#statement(UPSERT_USUAL);
    for (let at = 0; at < rows.length; at += ROW_CELLS) {
      const row = rows.slice(at, at + ROW_CELLS);
      if (upsert.run(...row).changes === 0) this.#statement(UPSERT_ALL).run(...row);
    }
    // Insert a certificate's terms together: each statement call costs as much as a row.
    for (let at = 0; at < terms.length; at += TERMS_AT_ONCE * TERM_CELLS) {
      const part = terms.slice(at, at + TERMS_AT_ONCE * TERM_CELLS);
      const rows = Array(part.length / TERM_CELLS)
        .fill('(?, ?, ?)')
        .join();
      this.#statement(`INSERT OR IGNORE INTO search_terms VALUES ${rows}`).run(...part);
    }
    this.#runEach('DELETE FROM search_terms WHERE term = ? AND at_ms < ?', outdated);
    const remove = this.#statement('DELETE FROM records WHERE kind = ? AND id = ?');
    for (let at = 0; at < forget.length; at += 2) remove.run(forget[at], forget[at + 1]);
    this.#runEach('INSERT OR REPLACE INTO meta VALUES (?, ?)', put);
    for (const key of drop) this.#statement('DELETE FROM meta WHERE key = ?').run(key);
  }

  #runEach(sql: string, rows: readonly (readonly Cell[])[]): void {
    for (const row of rows) this.#statement(sql).run(...row);
  }

  #statement(sql: string): SqliteStatement {
    this.#requireHealthy();
    return this.#statements.getOrInsertComputed(sql, () => this.#opened.database.prepare(sql));
  }

  #requireHealthy(): void {
    if (this.#failure !== undefined) throw new StoreError('stopped', this.#failure);
  }
}
