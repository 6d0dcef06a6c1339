// The worker thread of sqlite-reader.ts. Invariant: read-only, with one response per query.

import { existsSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import type { Rows } from '../reader.ts';
import type { Cell } from '../row.ts';
import { connectSqlite, type SqliteStatement } from './sqlite-driver.ts';

export interface Question {
  readonly sql: string;
  readonly values: readonly Cell[];
}

export type Answer = { readonly rows: Rows } | { readonly error: string };

const BUSY_MS = 5_000;
const CACHE_KIB = 16_384;

function main(port: NonNullable<typeof parentPort>): void {
  const file = workerData as string;
  // Connecting would create it.
  if (!existsSync(file)) throw new Error(`${file} does not exist`);
  const database = connectSqlite(file, BUSY_MS);
  database.exec('PRAGMA query_only = ON');
  database.exec(`PRAGMA cache_size = -${CACHE_KIB}`);
  /** One prepared statement per shape of search. */
  const statements = new Map<string, SqliteStatement>();
  port.on('message', (message: Question | 'close') => {
    if (message === 'close') return port.close();
    const { sql, values } = message;
    let answer: Answer;
    try {
      const statement = statements.get(sql) ?? database.prepare(sql);
      statements.set(sql, statement);
      answer = { rows: statement.all(...values) as Cell[][] };
    } catch (error) {
      answer = { error: (error as Error).message };
    }
    port.postMessage(answer);
  });
}

if (parentPort !== null) main(parentPort);
