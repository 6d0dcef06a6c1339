// Searches a SQLite file in the test's own process, which saves starting the search process of
// sqlite-reader.ts. A query blocks the event loop, and has no timeout.
// Invariant: read-only; closing the connection releases the file at once, with every driver.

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
        database ??= attach(file);
        return database.prepare(sql).all(...values) as Rows;
      } catch (error) {
        throw new StoreError('failed', errorMessage(error));
      }
    },
    close: async () => {
      database?.exec('DETACH node');
      database?.close();
      database = undefined;
    },
  };
}

/** libsql keeps a connection's main file open until garbage collection, but not a detached file. */
function attach(file: string): SqliteConnection {
  // Attaching would create it.
  if (!existsSync(file)) throw new Error(`${file} does not exist`);
  const database = connectSqlite(':memory:', BUSY_MS);
  database.prepare('ATTACH ? AS node').run(file);
  database.exec('PRAGMA query_only = ON');
  return database;
}
