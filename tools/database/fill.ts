// Fills a stopped node's SQLite file with generated records. For speed, it does not sync, and
// rebuilds the indexes only at the end.
// Invariant: the result is as if the node had written everything itself: rows, metadata and digest
// agree. Never here: what records look like (population.ts).

import type { KeyedHash } from '../../core/crdt/digest.ts';
import { changedMetadata, replicaFrom } from '../../core/crdt/metadata.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import { SCHEMA } from '../../core/modules.ts';
import { recordToRow, termRowsOf } from '../../io/store/changes.ts';
import { rowToRecord } from '../../io/store/row.ts';
import { connectSqlite, type SqliteConnection } from '../../io/store/sql/sqlite-driver.ts';
import { type Models, type PopulationOptions, populate } from './population.ts';

export interface FillOptions extends Omit<PopulationOptions, 'models' | 'nowMs'> {
  readonly file: string;
  readonly hash: KeyedHash;
}

const CACHE_KIB = 400_000;
const KINDS = ['account', 'authorization', 'order', 'certificate'] as const;

/** Three records for each certificate, and an account for every hundred. */
export function recordsFor(certificates: number): number {
  return 3 * certificates + Math.ceil(certificates / 100);
}

/** Adds records modelled on the existing ones; the file must hold one of each kind. */
export function fillDatabase({ file, hash, ...population }: FillOptions): void {
  const database = connectSqlite(file);
  try {
    database.exec('PRAGMA synchronous = OFF');
    database.exec(`PRAGMA cache_size = -${CACHE_KIB}`);
    const metadata = new Map(
      database.prepare('SELECT key, value FROM meta').all() as [string, string][],
    );
    const before = replicaFrom(SCHEMA, metadata, 'fill');
    if (before === undefined || 'broken' in before)
      throw new Error(`${file} must hold valid replica metadata`);
    const indexes = database
      .prepare("SELECT name, sql FROM sqlite_schema WHERE type = 'index' AND sql IS NOT NULL")
      .all() as [name: string, sql: string][];
    for (const [name] of indexes) database.exec(`DROP INDEX ${name}`);
    const insert = database.prepare('INSERT INTO records VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)');
    const find = database.prepare('INSERT OR IGNORE INTO search_terms VALUES (?, ?, ?)');
    const insertAll = (records: readonly StoredRecord[]): void => {
      database.exec('BEGIN');
      for (const record of records) insert.run(...recordToRow(SCHEMA, record));
      for (const term of records.flatMap((each) => termRowsOf(SCHEMA, each))) find.run(...term);
      database.exec('COMMIT');
    };
    let after = before;
    const options = { ...population, models: modelsIn(database), nowMs: Date.now() };
    for (const { state, records } of populate(options, before, hash)) {
      insertAll(records);
      after = state;
    }
    const put = database.prepare('INSERT OR REPLACE INTO meta VALUES (?, ?)');
    for (const [name, value] of changedMetadata(before, after)) put.run(name, value);
    for (const [, sql] of indexes) database.exec(sql);
    database.exec('PRAGMA wal_checkpoint(TRUNCATE)');
  } finally {
    database.close();
  }
}

/** The first record of each kind: those of one real issuance. */
export function modelsIn(database: SqliteConnection): Models {
  const one = database.prepare(
    'SELECT kind, id, origin, seq, fields FROM records WHERE kind = ? ORDER BY origin, seq LIMIT 1',
  );
  const found = KINDS.map((kind) => {
    const row = one.get(kind) as Parameters<typeof rowToRecord> | undefined;
    if (row === undefined) throw new Error(`the database must hold a record of kind ${kind}`);
    return [kind, rowToRecord(...row)] as const;
  });
  return Object.fromEntries(found) as unknown as Models;
}
