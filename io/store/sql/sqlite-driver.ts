// The library that speaks to SQLite files: Node's own where it has one that serves, libsql where
// not. Neither is compiled at installation, and what one has written the other opens.
// Invariant: the interfaces here name only what both do alike. Of the rest, libsql gives a file
// back only when the statements on it are collected, which the end of their thread sees to, and
// some end a text at its first NUL, which no row holds.

import { createRequire } from 'node:module';
import type { Cell } from '../row.ts';
import { StoreError } from '../store.ts';

export interface SqliteConnection {
  exec(sql: string): unknown;
  prepare(sql: string): SqliteStatement;
  close(): unknown;
}

/** Each row is the list of its values. */
export interface SqliteStatement {
  run(...values: readonly (Cell | undefined)[]): { readonly changes: number };
  get(...values: readonly (Cell | undefined)[]): unknown[] | undefined;
  all(...values: readonly (Cell | undefined)[]): unknown[][];
}

/** In order of preference. */
export const SQLITE_DRIVERS = ['node:sqlite', 'libsql'] as const;
export type SqliteDriver = (typeof SQLITE_DRIVERS)[number];

type Connect = (file: string, busyMs: number) => SqliteConnection;

const require = createRequire(import.meta.url);

const LOADERS: { readonly [D in SqliteDriver]: () => Connect } = {
  'node:sqlite': () => {
    const { DatabaseSync } = withoutWarnings(() => require('node:sqlite'));
    const connect: Connect = (file, busyMs) =>
      new DatabaseSync(file, { timeout: busyMs, returnArrays: true });
    const probe = connect(':memory:', 0);
    const isServing = Array.isArray(probe.prepare('SELECT 1').get());
    probe.close();
    if (!isServing) throw new Error('node:sqlite serves from Node.js 22.18 on');
    return connect;
  },
  libsql: () => {
    const Database = require('libsql');
    return (file, busyMs) => {
      const database = new Database(file, { timeout: busyMs });
      return {
        exec: (sql) => database.exec(sql),
        prepare: (sql) => {
          const statement = database.prepare(sql);
          if (statement.reader) statement.raw();
          // One list is taken as it is; several values it would copy into one, slowly.
          return {
            run: (...values) => statement.run(values),
            get: (...values) => statement.get(values),
            all: (...values) => statement.all(values),
          };
        },
        close: () => database.close(),
      };
    };
  },
};

/** What opens files with this library, or why this Node.js cannot. */
export function loadDriver(name: SqliteDriver): Connect | string {
  try {
    return LOADERS[name]();
  } catch (error) {
    return (error as Error).message.split('\n', 1)[0]!;
  }
}

/** Opens or creates `file`; waits up to `busyMs` for what another process has locked. */
export function connectSqlite(
  file: string,
  busyMs: number = 0,
  drivers: readonly SqliteDriver[] = SQLITE_DRIVERS,
): SqliteConnection {
  const reasons: string[] = [];
  for (const name of drivers) {
    const connect = loadDriver(name);
    if (typeof connect !== 'string') return connect(file, busyMs);
    reasons.push(connect);
  }
  const remedy =
    'use Node.js 22.18 or later, run "npm install --include=optional" where Akamu is installed, ' +
    'or keep the data on a PostgreSQL or MariaDB server ([database] url)';
  throw new StoreError('driverless', `${reasons.join('; ')}; ${remedy}`);
}

/** Node.js 22 warns operators that the module may change; the tests of the store would tell us. */
function withoutWarnings<T>(load: () => T): T {
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return load();
  } finally {
    process.emitWarning = emitWarning;
  }
}
