// The child process of sqlite-reader.ts. It ends when its parent disconnects or kills it.
// Invariant: read-only, with one response per query.

import { existsSync } from 'node:fs';
import type { Rows } from '../reader.ts';
import type { Cell } from '../row.ts';
import { connectSqlite, type SqliteConnection, type SqliteStatement } from './sqlite-driver.ts';

export interface Question {
  readonly sql: string;
  readonly values: readonly Cell[];
}

export type Answer = { readonly rows: Rows } | { readonly error: string };

const BUSY_MS = 5_000;
const CACHE_KIB = 16_384;

function main(file: string): void {
  // Terminals and systemd send these to the whole group, while the parent may keep serving.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
  let database: SqliteConnection | undefined;
  /** One prepared statement per shape of search. */
  const statements = new Map<string, SqliteStatement>();
  process.on('message', ({ sql, values }: Question) => {
    let answer: Answer;
    try {
      database ??= open(file);
      const statement = statements.getOrInsertComputed(sql, () => database!.prepare(sql));
      answer = { rows: statement.all(...values) as Cell[][] };
    } catch (error) {
      answer = { error: (error as Error).message };
    }
    process.send!(answer);
  });
}

function open(file: string): SqliteConnection {
  // Connecting would create it.
  if (!existsSync(file)) throw new Error(`${file} does not exist`);
  const database = connectSqlite(file, BUSY_MS);
  database.exec('PRAGMA query_only = ON');
  database.exec(`PRAGMA cache_size = -${CACHE_KIB}`);
  return database;
}

if (process.send !== undefined) main(process.argv[2]!);
