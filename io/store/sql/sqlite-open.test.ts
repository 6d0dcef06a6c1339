// The files that are refused as a node's database, because using them would lose or hide data.

import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { batchOf, sampleRecord } from '../testing/samples.contract.ts';
import { openSqlite } from './sqlite.ts';
import { connectSqlite } from './sqlite-driver.ts';
import { isLocked, openDatabase } from './sqlite-open.ts';

test('a database that must exist is neither created nor taken from an empty file', () => {
  const file = join(tempDir(), 'akamu.db');
  assert.throws(() => openDatabase(file, { mustExist: true }), /does not exist/);
  assert.not(existsSync(file));
  writeFileSync(file, '');
  assert.throws(() => openDatabase(file, { mustExist: true }), /unexpectedly empty/);
  openDatabase(file).release();
  openDatabase(file, { mustExist: true }).release();
});

test("another program's file is refused and left alone", () => {
  const directory = tempDir();
  const [text, songs] = [join(directory, 'text'), join(directory, 'songs')];
  writeFileSync(text, 'not a database\n'.repeat(100));
  const database = connectSqlite(songs);
  database.exec('CREATE TABLE songs (title)');
  database.close();
  for (const file of [text, songs]) {
    const before = readFileSync(file);
    assert.throws(() => openDatabase(file), /move it away/);
    assert.not(isLocked(file));
    assert.ok(before.equals(readFileSync(file)));
  }
});

test('a database is private, and has one user at a time', () => {
  const file = join(tempDir(), 'state', 'akamu.db');
  const { release } = openDatabase(file);
  for (const path of [dirname(file), file, `${file}-wal`, `${file}.lock`])
    assert.is(statSync(path).mode & 0o077, 0, path);
  assert.throws(() => openDatabase(file, { busyMs: 1 }), /stop that process/);
  release();
});

for (const suffix of ['', '-wal']) {
  test(`a database whose file akamu.db${suffix} was deleted acknowledges nothing more`, async () => {
    const file = join(tempDir(), 'akamu.db');
    const store = await openSqlite(SCHEMA, file);
    try {
      await store.commit(batchOf([sampleRecord('order', 'a', 1)]));
      rmSync(file + suffix);
      const outcome = await store.commit(batchOf([sampleRecord('order', 'b', 2)])).catch(String);
      assert.match(outcome ?? 'committed', 'was deleted or replaced');
    } finally {
      await store.close();
    }
  });
}

test.run();
