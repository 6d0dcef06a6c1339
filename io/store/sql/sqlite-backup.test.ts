// The contents of a backup file, and the errors that prevent one.

import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../../core/lib/errors.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { UNFINISHED } from '../copy.ts';
import { matchesChecksum } from './backup-checksum.ts';
import { copySqlite, fileType, readBackup, writeBackup } from './sqlite-backup.ts';
import { connectSqlite } from './sqlite-driver.ts';
import { openDatabase } from './sqlite-open.ts';

const MASK = 0o022;
const source = join(tempDir(), 'akamu.db');
const newFile = () => join(tempDir(), 'backup');

function execute(file: string, sql: string): void {
  const database = connectSqlite(file);
  database.exec(sql);
  database.close();
}

/** Backs up the empty database, after `sql` has changed the copy. */
function backUp(file: string, sql: string, sealed?: Uint8Array): Promise<void> {
  return writeBackup(file, sealed, async (unfinished) => {
    execute(source, `VACUUM INTO '${unfinished}'`);
    execute(unfinished, sql);
  });
}

let formerMask: number;

test.after(() => void process.umask(formerMask));
test.before(() => {
  formerMask = process.umask(MASK);
  openDatabase(source).release();
});

test('a backup of a restored backup has its own time and files', async () => {
  const file = newFile();
  const restored = `CREATE TABLE backup_info AS SELECT 1; CREATE TABLE sealed_files AS SELECT 'AA'`;
  for (const sealed of [undefined, Buffer.from('files')]) {
    writeFileSync(`${file}.unfinished`, 'left by a crash');
    await backUp(file, restored, sealed);
    const found = await readBackup(file, async (backup) => [backup.sealed, backup.createdMs! > 1]);
    assert.equal(found, [sealed, true]);
  }
  assert.is(process.umask(MASK), MASK, 'a backup must restore the umask');
  assert.equal([fileType(source), fileType(file)], ['database', 'backup']);
  assert.equal(readdirSync(dirname(file)), ['backup']);
});

test('a damaged database is not backed up', async () => {
  const file = newFile();
  const uncheck = `CREATE TABLE t (a CHECK (a > 0)); PRAGMA ignore_check_constraints = ON`;
  for (const [sql, reason] of [
    [`${uncheck}; INSERT INTO t VALUES (0)`, 'CHECK constraint failed'],
    [`INSERT INTO meta VALUES ('${UNFINISHED}', '')`, 'a restore was interrupted'],
    ['DROP TABLE meta', 'no such table'],
  ] as const)
    assert.match(String(await backUp(file, sql).catch(String)), reason);
  assert.equal(readdirSync(dirname(file)), []);
});

test('an error names the file that caused it', async () => {
  const [text, absent] = [newFile(), join(tempDir(), 'absent', 'copy')];
  writeFileSync(text, 'not a database');
  assert.not(await matchesChecksum(text));
  assert.match(String(await copySqlite(text, newFile()).catch(String)), `${text}: `);
  assert.match(String(await copySqlite(source, absent).catch(String)), `${absent}: `);
  assert.match(String(await copySqlite(absent, text).catch(String)), 'does not exist');
  assert.match(String(await backUp(absent, '').catch(String)), `${absent}: `);
});

test('if the cleanup fails too, the error still names the cause', async () => {
  const file = newFile();
  mkdirSync(`${file}.unfinished`);
  assert.match(await backUp(file, '').then(String, errorMessage), /directory.*backup\.unfinished/);
});

test.run();
