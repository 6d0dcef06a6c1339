// Copies a backup into SQLite, with each driver. large-backups.test.ts covers the other databases.

import { chmodSync, existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../core/modules.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { copyRecords, finishCopy, PAGE_RECORDS, UNFINISHED } from './copy.ts';
import { MIGRATIONS } from './sql/schema.ts';
import { openSqlite } from './sql/sqlite.ts';
import { type Backup, copySqlite, readBackup, writeBackup } from './sql/sqlite-backup.ts';
import { connectSqlite, SQLITE_DRIVERS, type SqliteDriver } from './sql/sqlite-driver.ts';
import { migrate } from './sql/sqlite-open.ts';
import type { Store } from './store.ts';
import { batchOf, failureOf, sampleRecord } from './testing/samples.contract.ts';

const RECORDS = Array.from({ length: 2 * PAGE_RECORDS + 1 }, (_, at) =>
  sampleRecord('account', `a${at}`, at, { made: { at: [1, 0, 'n'], value: { createdMs: at } } }),
);
const CONTENTS = [
  'SELECT * FROM records ORDER BY id',
  'SELECT * FROM search_terms',
  'SELECT * FROM meta',
  'SELECT name, sql FROM sqlite_schema ORDER BY name',
  'PRAGMA journal_mode',
  'PRAGMA integrity_check',
];

const newFile = () => join(tempDir(), 'akamu.db');
const original = newFile();

function contentsOf(file: string): string {
  const database = connectSqlite(file);
  const rows = CONTENTS.map((sql) => database.prepare(sql).all());
  database.close();
  return JSON.stringify(rows);
}

function assertWhole(file: string): void {
  assert.ok(contentsOf(file) === contentsOf(original), 'the copy must equal the original');
}

/** A backup of the original, after `sql` has changed it. */
async function backupWith(sql = ''): Promise<string> {
  const file = newFile();
  await writeBackup(file, undefined, async (unfinished) => {
    await copySqlite(original, unfinished);
    const database = connectSqlite(unfinished, 0, ['node:sqlite']);
    database.exec(sql);
    database.close();
  });
  return file;
}

async function copy(backup: Backup, store: Store): Promise<void> {
  await copyRecords(SCHEMA, backup, store);
  await finishCopy(backup, store);
}

interface Target {
  readonly file: string;
  readonly store: Store;
  readonly driver: SqliteDriver;
  /** Also closes the store. */
  restore(backup: string): Promise<void>;
}

function testEachDriver(title: string, run: (target: Target) => Promise<void>): void {
  for (const driver of SQLITE_DRIVERS) {
    test(`${driver}: ${title}`, async () => {
      const file = newFile();
      const store = await openSqlite(SCHEMA, file, { driver, busyMs: 0 });
      const restore = (from: string) =>
        readBackup(from, (backup) => copy(backup, store)).finally(() => store.close());
      await run({ file, store, driver, restore }).finally(() => store.close());
    });
  }
}

test.before(async () => {
  const store = await openSqlite(SCHEMA, original);
  await store.commit(batchOf(RECORDS, [], [['node', 'n']]));
  await store.close();
});

for (const change of ['seq = -1', "origin = ''", 'id = hex(zeroblob(257))']) {
  testEachDriver(`a record with ${change} is refused`, async ({ file, restore }) => {
    const backup = await backupWith(`UPDATE records SET ${change} WHERE id = 'a999'`);
    assert.is((await failureOf(restore(backup))).fault, 'refused');
    const store = await openSqlite(SCHEMA, file);
    const left = [[...(await store.meta()).keys()], await store.load(RECORDS.slice(0, 1))];
    await store.close();
    assert.equal(left, [[UNFINISHED], [undefined]]);
  });
}

testEachDriver('SQLite copies the rows of a current backup, and only reads it', async (target) => {
  const backup = await backupWith();
  chmodSync(backup, 0o400);
  const bytes = readFileSync(backup);
  await target.restore(backup);
  assertWhole(target.file);
  assert.is(target.store.stats().recordsWritten, 0, 'no record must be sent to the worker');
  assert.ok(bytes.equals(readFileSync(backup)), 'the backup must not change');
});

testEachDriver('columns that were damaged before the backup are derived again', async (target) => {
  const damage = "UPDATE records SET state = 'wrong', expires_ms = 5 WHERE id IN ('a7', 'a999')";
  await target.restore(await backupWith(damage));
  assertWhole(target.file);
});

testEachDriver('a copy reports every page, and writes none to the WAL', async ({ file, store }) => {
  const reports: unknown[] = [];
  await readBackup(await backupWith(), (backup) =>
    copyRecords(SCHEMA, backup, store, (count) => reports.push(count)),
  );
  assert.equal(reports, [PAGE_RECORDS, 2 * PAGE_RECORDS, RECORDS.length]);
  assert.is(readFileSync(`${file}-wal`).length, 0);
});

testEachDriver('the indexes are those of this release, whatever the backup has', async (target) => {
  await target.restore(await backupWith('DROP INDEX records_by_dot'));
  assertWhole(target.file);
});

testEachDriver('the terms of a backup in an older format are derived', async (target) => {
  const backup = newFile();
  await writeBackup(backup, undefined, async (unfinished) => {
    const database = connectSqlite(unfinished);
    migrate(database, unfinished, MIGRATIONS.slice(0, 4));
    database.prepare('ATTACH ? AS original').run(original);
    for (const table of ['records', 'meta'])
      database.exec(`INSERT INTO ${table} SELECT * FROM original.${table}`);
    database.close();
  });
  await target.restore(backup);
  assertWhole(target.file);
});

testEachDriver(
  'the columns and terms of a backup without a checksum are derived',
  async (target) => {
    const backup = newFile();
    await copySqlite(
      await backupWith("UPDATE records SET owner = '?'; DELETE FROM search_terms"),
      backup,
    );
    await target.restore(backup);
    assertWhole(target.file);
  },
);

testEachDriver(
  'a backup that is replaced after its verification is still restored',
  async (target) => {
    const [verified, next] = [await backupWith(), await backupWith('DELETE FROM records')];
    await readBackup(verified, (backup) => {
      renameSync(next, verified);
      return copy(backup, target.store);
    });
    await target.store.close();
    assertWhole(target.file);
  },
);

testEachDriver('a copy succeeds while an operator has the database open', async (target) => {
  const operator = connectSqlite(target.file, 0, [target.driver]);
  operator.prepare('SELECT count(*) FROM records').get();
  await target.restore(await backupWith()).finally(() => operator.close());
  assertWhole(target.file);
});

testEachDriver('the loss of the new WAL is noticed after a copy', async ({ file, store }) => {
  await readBackup(await backupWith(), (backup) => copy(backup, store));
  assert.not(existsSync(`${file}-journal`));
  rmSync(`${file}-wal`);
  assert.match((await failureOf(store.commit(batchOf(RECORDS)))).message, 'deleted or replaced');
});

test.run();
