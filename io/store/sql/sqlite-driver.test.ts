// Which SQLite drivers load, and the low-level behavior that they must share.

import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../testing/temp-dir.ts';
import type { StoreError } from '../store.ts';
import {
  chooseDriver,
  connectSqlite,
  loadDriver,
  SQLITE_DRIVERS,
  type SqliteConnection,
  type SqliteDriver,
} from './sqlite-driver.ts';
import { openDatabase } from './sqlite-open.ts';
import { explainSqlite } from './sqlite-remedies.ts';

const MISSING = 'no-such-driver' as SqliteDriver;

test('every driver loads', () => {
  for (const name of SQLITE_DRIVERS) assert.type(loadDriver(name), 'function', name);
});

test('better-sqlite3 is the default', () => {
  assert.is(chooseDriver().name, 'better-sqlite3');
});

test('a driver that does not load is skipped, and the reason is kept', () => {
  const { name, skipped } = chooseDriver([MISSING, 'node:sqlite', MISSING]);
  assert.is(name, 'node:sqlite');
  assert.is(skipped.length, 1);
  assert.match(skipped[0]!, /^no-such-driver: \w/);
});

test('if no driver loads, the error says what to install', () => {
  assert.throws(
    () => connectSqlite(':memory:', 0, [MISSING]),
    ({ fault, message }: StoreError) =>
      fault === 'driverless' && message.includes('includes SQLite, or pack Akamu'),
  );
});

test('if no driver loads, no database file is created', () => {
  const directory = tempDir();
  assert.throws(() => openDatabase(join(directory, 'data/a.db'), { driver: MISSING }), /driver/);
  assert.equal(readdirSync(directory), []);
});

interface Fixture {
  readonly driver: SqliteDriver;
  readonly directory: string;
  /** Opens a file in `directory`. The connection is closed after the test. */
  connect(name: string): SqliteConnection;
}

function testEachDriver(title: string, run: (fixture: Fixture) => unknown): void {
  for (const driver of SQLITE_DRIVERS) {
    test(`${driver}: ${title}`, async () => {
      const directory = tempDir();
      const opened: SqliteConnection[] = [];
      const connect = (name: string): SqliteConnection => {
        opened.push(connectSqlite(join(directory, name), 0, [driver]));
        return opened.at(-1)!;
      };
      try {
        await run({ driver, directory, connect });
      } finally {
        for (const connection of opened) connection.close();
      }
    });
  }
}

testEachDriver('values round-trip, and integers are numbers rather than bigints', ({ connect }) => {
  const database = connect('a.db');
  database.exec('CREATE TABLE t (high INTEGER, low INTEGER, text TEXT, absent TEXT)');
  const row = [Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER, 'ā 🔑', null];
  assert.is(database.prepare('INSERT INTO t VALUES (?, ?, ?, ?)').run(...row).changes, 1);
  assert.equal(database.prepare('SELECT * FROM t').all(), [row]);
  assert.equal(database.prepare('SELECT typeof(high), count(*) FROM t').get(), ['integer', 1]);
  assert.is(database.prepare('SELECT * FROM t WHERE high = ?').get(0), undefined);
});

testEachDriver(
  'VACUUM INTO, as backups use it, copies only committed rows',
  ({ connect, directory }) => {
    const writer = connect('a.db');
    writer.exec('PRAGMA journal_mode = WAL; CREATE TABLE t (n); INSERT INTO t VALUES (1)');
    writer.exec('BEGIN IMMEDIATE; INSERT INTO t VALUES (2)');
    connect('a.db').exec(`VACUUM INTO '${join(directory, 'backup')}'`);
    assert.equal(connect('backup').prepare('SELECT n FROM t').all(), [[1]]);
  },
);

testEachDriver(
  'closing a connection rolls back and releases its lock',
  ({ connect, directory, driver }) => {
    const holder = connectSqlite(join(directory, 'a.db'), 0, [driver]);
    holder.exec('BEGIN EXCLUSIVE; CREATE TABLE t (n)');
    const other = connect('a.db');
    assert.throws(() => other.exec('BEGIN EXCLUSIVE'), /locked/);
    holder.close();
    other.exec('BEGIN EXCLUSIVE');
    assert.equal(other.prepare('SELECT name FROM sqlite_schema').all(), []);
  },
);

testEachDriver('a file name that ends in a space is not trimmed', ({ connect, directory }) => {
  writeFileSync(join(directory, 'a.db '), '');
  connect('a.db ').exec('CREATE TABLE t (n)');
  assert.equal(readdirSync(directory), ['a.db ']);
});

testEachDriver('a file that cannot be opened gets a remedy', ({ connect, directory }) => {
  for (const name of ['missing/a.db', '.']) {
    assert.throws(
      () => connect(name).exec('CREATE TABLE t (n)'),
      (error: Error) =>
        /make it writable/.test(explainSqlite(join(directory, name), error).message),
    );
  }
  assert.not.ok(existsSync(join(directory, 'missing')));
});

testEachDriver('a statement that has failed uses the values of its next call', ({ connect }) => {
  const statement = connect('a.db').prepare('SELECT json(?)');
  for (const read of [statement.get, statement.all]) {
    assert.throws(() => read.call(statement, 'not JSON'), /malformed/);
    assert.equal(read.call(statement, '1')?.flat(), ['1']);
  }
});

test.run();
