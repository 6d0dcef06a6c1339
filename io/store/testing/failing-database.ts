// A database of each kind that fails on chosen rows, as it would on a full disk or a lock timeout.
// Triggers refuse the keys that `poisoned` returns, so a test chooses which statement fails.

import { join } from 'node:path';
import { suite } from 'uvu';
import { SCHEMA } from '../../../core/modules.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { openSqlite } from '../sql/sqlite.ts';
import { connectSqlite } from '../sql/sqlite-driver.ts';
import { MARIADB, POSTGRES, suiteOn, type TestDatabase } from './test-database.ts';

export type Dialect = 'sqlite' | TestDatabase['server']['kind'];
export type Operation = 'INSERT' | 'DELETE' | 'SELECT';

export interface FailingDatabase extends Pick<TestDatabase, 'url' | 'open' | 'sql' | 'dispose'> {
  readonly dialect: Dialect;
}

/** By table. MariaDB accepts `key` only with a table's name before it. */
export const KEY_COLUMNS = { records: 'id', search_terms: 'id', meta: 'key' } as const;

/** A key that sorts right after `key`, and on which this operation fails. */
export function poisoned(key: string, operation: Operation): string {
  return `${key}!${operation}`;
}

/** Runs the tests that `define` adds on each kind of database, each test on a new one. */
export function onEveryDatabase(
  what: string,
  define: (
    test: (title: string, run: (database: FailingDatabase) => Promise<void>) => void,
  ) => void,
): void {
  const on =
    (create: () => Promise<FailingDatabase>, run: (database: FailingDatabase) => Promise<void>) =>
    async () => {
      const database = await create();
      try {
        await (await database.open()).close();
        await run(database);
      } finally {
        await database.dispose();
      }
    };
  const sqlite = suite(`sqlite: ${what}`);
  define((title, run) => sqlite(`sqlite: ${title}`, on(createSqlite, run)));
  sqlite.run();
  for (const server of [POSTGRES, MARIADB]) {
    const create = async () => ({ ...(await server.create()), dialect: server.kind });
    suiteOn(server, what, (test) => define((title, run) => test(title, on(create, run)))).run();
  }
}

/** From now on, an insert or a delete of a poisoned key fails. */
export async function failWrites({ dialect, sql }: FailingDatabase): Promise<void> {
  if (dialect === 'postgres') {
    await sql(`CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql
      AS $$ BEGIN RAISE EXCEPTION 'poisoned'; END $$`);
  }
  for (const [table, column] of Object.entries(KEY_COLUMNS)) {
    for (const operation of ['INSERT', 'DELETE'] as const) {
      const row = operation === 'INSERT' ? 'NEW' : 'OLD';
      const condition = `${row}.${column} LIKE '${poisoned('%', operation)}'`;
      const body = {
        sqlite: `WHEN ${condition} BEGIN SELECT RAISE(ABORT, 'poisoned'); END`,
        postgres: `WHEN (${condition}) EXECUTE FUNCTION fail()`,
        mariadb: `IF ${condition} THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'poisoned'; END IF`,
      }[dialect];
      // This one fails only at COMMIT, which the other databases cannot be made to do.
      const isDeferred = dialect === 'postgres' && table === 'meta' && operation === 'INSERT';
      const trigger = isDeferred
        ? 'CONSTRAINT TRIGGER deferred AFTER INSERT ON meta INITIALLY DEFERRED'
        : `TRIGGER ${table}_${operation} BEFORE ${operation} ON ${table}`;
      await sql(`CREATE ${trigger} FOR EACH ROW ${body}`);
    }
  }
}

/** From now on, reading a record with a poisoned ID fails, and records cannot be written. */
export async function failReads({ dialect, sql }: FailingDatabase): Promise<void> {
  const error = {
    sqlite: 'json(id)',
    postgres: 'id::json::text',
    mariadb: '(SELECT fields UNION ALL SELECT id)',
  }[dialect];
  await sql('ALTER TABLE records RENAME TO intact');
  await sql(`CREATE VIEW records AS SELECT kind, id, origin, seq, owner, name, state, expires_ms,
    CASE WHEN id LIKE '${poisoned('%', 'SELECT')}' THEN ${error} ELSE fields END AS fields
    FROM intact`);
}

async function createSqlite(): Promise<FailingDatabase> {
  const file = join(tempDir(), 'akamu.db');
  return {
    dialect: 'sqlite',
    url: `sqlite://${file}`,
    open: () => openSqlite(SCHEMA, file),
    sql: async (text) => {
      const connection = connectSqlite(file);
      try {
        if (text.startsWith('SELECT')) return connection.prepare(text).all() as unknown[][];
        connection.exec(text);
        return [];
      } finally {
        connection.close();
      }
    },
    dispose: async () => {},
  };
}
