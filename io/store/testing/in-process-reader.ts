// Searches a SQLite file in the test's own process, which saves starting the search process of
// sqlite-reader.ts. A query blocks the event loop, and has no timeout.
// Invariant: read-only.

import { existsSync } from 'node:fs';
import { errorMessage } from '../../../core/lib/errors.ts';
import type { Connection, Rows } from '../reader.ts';
import { connectSqlite, type SqliteConnection } from '../sql/sqlite-driver.ts';
import { StoreError } from '../store.ts';

const BUSY_MS = 5_000;

/** Like `readSqlite`, it rejects with a `StoreError`, also if the file cannot be opened. */
export function readSqliteInProcess(file: string): Connection {
  let database: SqliteConnection | undefined;
  return {
    query: async (sql, values) => {
      try {
        database ??= connectReadOnly(file);
        return database.prepare(sql).all(...values) as Rows;
      } catch (error) {
        throw new StoreError('failed', errorMessage(error));
      }
    },
    close: async () => {
      database?.close();
      database = undefined;
    },
  };
}

function connectReadOnly(file: string): SqliteConnection {
  // Connecting would create it.
  if (!existsSync(file)) throw new Error(`${file} does not exist`);
  const database = connectSqlite(file, BUSY_MS);
  database.exec('PRAGMA query_only = ON');
  return database;
}
