// Migrations, the views for operators, and which index serves which selection.

import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Selection } from '../../../core/crdt/columns.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import type { Cell } from '../row.ts';
import { type Dialect, SCHEMA_CASES, type SqlFixture } from '../testing/schema.contract.ts';
import { MIGRATIONS, type Migration } from './schema.ts';
import { openSqlite } from './sqlite.ts';
import { connectSqlite, type SqliteConnection } from './sqlite-driver.ts';
import { APPLICATION_ID, migrate } from './sqlite-open.ts';
import { selectionQuery } from './sqlite-select.ts';
import { VIEW_NAMES } from './views.ts';

function withDatabase(run: (database: SqliteConnection) => void): void {
  const database = connectSqlite(':memory:');
  try {
    run(database);
  } finally {
    database.close();
  }
}

function columnOf(database: SqliteConnection, sql: string, ...values: readonly Cell[]): unknown[] {
  return database
    .prepare(sql)
    .all(...values)
    .map(([first]) => first);
}

function schemaOf(database: SqliteConnection): unknown[] {
  return columnOf(database, 'SELECT name FROM sqlite_schema ORDER BY name');
}

const NEXT: Migration = {
  version: MIGRATIONS.length + 1,
  title: 'a note beside every record',
  postgres: ['ALTER TABLE records ADD COLUMN note TEXT'],
  mariadb: ['ALTER TABLE records ADD COLUMN IF NOT EXISTS note TEXT'],
  sqlite: ['ALTER TABLE records ADD COLUMN note TEXT', 'CREATE INDEX notes ON records (note)'],
};

test('a failed migration leaves the database as it was', () =>
  withDatabase((database) => {
    migrate(database, 'x.db');
    const before = schemaOf(database);
    const broken = { ...NEXT, sqlite: [...NEXT.sqlite, 'CREATE TABLE records (again)'] };
    assert.throws(() => migrate(database, 'x.db', [...MIGRATIONS, broken]), /already exists/);
    assert.equal(schemaOf(database), before);
    assert.equal(columnOf(database, 'SELECT count(*) FROM migrations'), [MIGRATIONS.length]);
    const fresh = connectSqlite(':memory:');
    assert.throws(() => migrate(fresh, 'x.db', [...MIGRATIONS, broken]), /already exists/);
    assert.equal(schemaOf(fresh), []);
    fresh.close();
  }));

test('the error for a newer schema names the file', () =>
  withDatabase((database) => {
    migrate(database, 'x.db', [...MIGRATIONS, NEXT]);
    assert.throws(() => migrate(database, 'akamu.db'), /akamu\.db has schema version/);
  }));

test('migrations are numbered without a gap, recorded, and applied once', () =>
  withDatabase((database) => {
    assert.equal(
      MIGRATIONS.map(({ version }) => version),
      MIGRATIONS.map((_, at) => at + 1),
    );
    migrate(database, 'x.db');
    migrate(database, 'x.db');
    migrate(database, 'x.db', [...MIGRATIONS, NEXT]);
    const applied = database.prepare('SELECT version, title FROM migrations').all();
    assert.equal(
      applied,
      [...MIGRATIONS, NEXT].map(({ version, title }) => [version, title]),
    );
    assert.equal(columnOf(database, 'PRAGMA application_id'), [APPLICATION_ID]);
  }));

test('no view needs a newer SQLite than an LTS distribution ships', () =>
  withDatabase((database) => {
    migrate(database, 'x.db');
    const views = "SELECT sql FROM sqlite_schema WHERE type = 'view'";
    const found = columnOf(database, views) as string[];
    assert.ok(found.length >= 5);
    assert.equal(
      found.filter((sql) => /->|unixepoch\(\)/.test(sql)),
      [],
    );
  }));

/** The steps of a query, one per line: the last column of its plan. */
function planOf(database: SqliteConnection, sql: string, parameters: readonly Cell[]): string {
  const steps = database.prepare(`EXPLAIN QUERY PLAN ${sql}`);
  return steps
    .all(...parameters)
    .map((step) => step.at(-1))
    .join('\n');
}

const SERVED: { readonly [index: string]: readonly Partial<Selection>[] } = {
  orders_by_owner: [
    { kind: 'order', owner: 'a' },
    { kind: 'order', owner: 'a', afterId: 'x' },
  ],
  authorizations_by_owner: [
    { kind: 'authorization', owner: 'a', name: 'n' },
    { kind: 'authorization', owner: 'a', name: 'n', state: 'valid', expiresAfterMs: 5 },
  ],
  records_by_state: [
    { kind: 'certificate', state: 'revoked', afterId: 'x' },
    { kind: 'order', state: 'processing' },
    { kind: 'authorization', state: 'pending' },
  ],
  records_by_expiry: [
    { kind: 'order', expiresBeforeMs: 5 },
    { kind: 'authorization', expiresBeforeMs: 5 },
  ],
};

test("the protocol's queries use an index and never scan", () =>
  withDatabase((database) => {
    migrate(database, 'x.db');
    for (const [index, selections] of Object.entries(SERVED)) {
      for (const conditions of selections) {
        const { sql, parameters } = selectionQuery({ kind: 'order', limit: 5, ...conditions });
        const details = planOf(database, sql, parameters);
        assert.match(details, index, sql);
        assert.not.match(details, /^SCAN/m);
      }
    }
  }));

test("an operator's query for expiring certificates uses an index", () =>
  withDatabase((database) => {
    migrate(database, 'x.db');
    const sql = 'SELECT serial FROM certificates WHERE not_after_ms < ? ORDER BY not_after_ms';
    assert.match(planOf(database, sql, [5]), 'records_by_expiry');
  }));

test('a view keeps its columns and their order from version to version', () =>
  withDatabase((database) => {
    const before = new Map<string, unknown[]>();
    for (const { version } of MIGRATIONS) {
      migrate(database, 'x.db', MIGRATIONS.slice(0, version));
      for (const name of VIEW_NAMES) {
        const columns = columnOf(database, 'SELECT name FROM pragma_table_info(?)', name);
        const former = before.get(name) ?? [];
        assert.equal(columns.slice(0, former.length), former, `${name} of version ${version}`);
        before.set(name, columns);
      }
    }
    assert.ok(VIEW_NAMES.every((name) => before.get(name)!.length > 0));
  }));

const DIALECT: Dialect = {
  isStrict: false,
  daysFromNow: (days) => `datetime('now', '+${days} days')`,
  timeText: (column) => column,
};

function newDatabase(): SqlFixture {
  const file = join(tempDir(), 'akamu.db');
  return {
    open: () => openSqlite(SCHEMA, file),
    sql: async (text) => {
      const database = connectSqlite(file);
      try {
        if (text.startsWith('SELECT')) return database.prepare(text).all();
        database.exec(text);
        return [];
      } finally {
        database.close();
      }
    },
  };
}

for (const [title, run] of Object.entries(SCHEMA_CASES)) {
  test(title, () => run(newDatabase(), DIALECT));
}

test.run();
