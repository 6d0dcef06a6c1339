// The SQLite operations of the worker thread, in this thread.

import { statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { changesOf } from '../changes.ts';
import { batchOf } from '../testing/samples.contract.ts';
import { pack } from './sqlite.ts';
import { SqliteDatabase } from './sqlite-database.ts';
import { connectSqlite } from './sqlite-driver.ts';
import { isLocked } from './sqlite-open.ts';

const packed = (...batch: Parameters<typeof batchOf>) => pack(changesOf(SCHEMA, batchOf(...batch)));
let file: string;
let database: SqliteDatabase;

test.before.each(() => {
  file = join(tempDir(), 'akamu.db');
  database = new SqliteDatabase(file, { busyMs: 1 });
});
test.after.each(() => database.close());

function asOperator(sql: string): void {
  const operator = connectSqlite(file, 1);
  operator.exec(sql);
  operator.close();
}

test('a failed commit is rolled back, and every later call throws', () => {
  asOperator('DROP TABLE meta');
  assert.throws(() => database.commit(packed([], [], [['key', '1']])), /no such table/);
  asOperator('CREATE TABLE meta (key, value)');
  for (const call of [
    () => database.commit(packed([])),
    () => database.load([]),
    () => database.select({ kind: 'order', limit: 1 }),
    () => database.after('node.1', 0, 1),
    () => database.meta(),
    () => database.check(),
    () => database.vacuum(),
  ])
    assert.throws(call, (error: { fault?: string }) => error.fault === 'stopped');
});

test('a check reads the database, and closing releases it', () => {
  database.check();
  asOperator('DROP TABLE migrations');
  assert.throws(() => database.check(), /no such table/);
  database.close();
  assert.not(isLocked(file));
  database = new SqliteDatabase(join(tempDir(), 'akamu.db'), {});
});

test('a vacuum fails while a reader keeps the old data', () => {
  const reader = connectSqlite(file);
  reader.exec('BEGIN; SELECT count(*) FROM meta');
  assert.throws(() => database.vacuum(), /reading the old data/);
  reader.close();
  database.vacuum();
});

test('the WAL is checkpointed once it exceeds 16 MiB', () => {
  const hasGrown = [2 ** 24, 2 ** 24 + 1].map((bytes) => {
    const before = statSync(file).size;
    truncateSync(`${file}-wal`, bytes);
    database.checkpointWhenDue();
    return statSync(file).size > before;
  });
  assert.equal(hasGrown, [false, true]);
});

test.run();
