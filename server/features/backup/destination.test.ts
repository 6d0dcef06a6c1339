// A destination that a backup cannot be written to.

import {
  chmodSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { APPLICATION_ID } from '../../../io/store/sql/sqlite-open.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { unprivileged } from '../../../io/testing/unprivileged.ts';
import { readConfig } from '../../testing/config.ts';
import { resolveDestination } from './destination.ts';

test('missing permissions are explained before the backup starts', async () => {
  const read = readConfig('', 'akamu.toml');
  assert.ok(read.ok);
  // TMPDIR may be private to root.
  const directory = tempDir('/tmp');
  const resolve = (name: string) =>
    unprivileged(() => resolveDestination(read.config, join(directory, name), true));
  mkdirSync(join(directory, 'sub'));
  writeFileSync(join(directory, 'old'), 'x', { mode: 0 });
  for (const [mode, name] of [
    [0o555, 'new'],
    [0o333, 'new'],
    [0, 'new'],
    [0, 'sub/new'],
    [0o777, 'old'],
  ] as const) {
    chmodSync(directory, mode);
    assert.match(
      await resolve(name).catch(String),
      /cannot be written \(EACCES\); run this as a user who/,
    );
  }
  await resolve('new');
  assert.equal(readdirSync(directory).sort(), ['old', 'sub']);
});

test('only an empty file or an earlier backup is replaced, and only with --force', () => {
  const directory = tempDir();
  const path = (name: string) => join(directory, name);
  const text = `[database]\nurl = "sqlite://${path('akamu.db')}"\n[[ca]]\nkey_file = "${path('key')}"`;
  const read = readConfig(text, 'akamu.toml');
  assert.ok(read.ok);
  const resolve =
    (name: string, isForced = true) =>
    () =>
      resolveDestination(read.config, path(name), isForced);
  const sqliteFile = (name: string, mode: string) => {
    const database = connectSqlite(path(name));
    database.exec(`PRAGMA application_id = ${APPLICATION_ID}; PRAGMA journal_mode = ${mode}`);
    database.close();
  };
  sqliteFile('earlier', 'DELETE');
  sqliteFile('other.db', 'WAL');
  writeFileSync(path('empty'), '');
  writeFileSync(path('notes'), 'x');
  mkdirSync(path('folder'));
  symlinkSync('unmounted', path('dangling'));
  symlinkSync('key', path('link'));
  for (const name of ['akamu.db', 'akamu.db-wal', 'akamu.db.lock', 'key', 'link'])
    assert.throws(resolve(name), /is one of this node's own files/, name);
  for (const name of ['notes', 'other.db']) assert.throws(resolve(name), /is not a backup/, name);
  assert.throws(resolve('folder'), /is not a regular file/);
  assert.throws(resolve('dangling'), /is a link to a missing file/);
  assert.throws(resolve('nowhere/backup'), /does not exist; create it first/);
  for (const name of ['empty', 'earlier']) {
    assert.throws(resolve(name, false), /overwrite it with --force/, name);
    assert.is(resolve(name)(), realpathSync(path(name)));
  }
});

test.run();
