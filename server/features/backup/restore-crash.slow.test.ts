// A restore into SQLite that is killed after each of its steps, with each driver. No node may start
// on what it leaves, and the same command must then finish it.

import { execFile } from 'node:child_process';
import { existsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { copyRecords, finishCopy } from '../../../io/store/copy.ts';
import { openSqlite } from '../../../io/store/sql/sqlite.ts';
import { readBackup } from '../../../io/store/sql/sqlite-backup.ts';
import {
  connectSqlite,
  SQLITE_DRIVERS,
  type SqliteDriver,
} from '../../../io/store/sql/sqlite-driver.ts';
import { batchOf, sampleRecord } from '../../../io/store/testing/samples.contract.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { awaitStore } from '../../node/store.ts';
import { backUp } from './backup-file.ts';

allowWarnings('this host has no journal of this');

const CHILD = 'restore-until-killed';
/** The store's methods, in the order of their first call. */
const STEPS = ['commit', 'beginBulk', 'endBulk'] as const;
/** Together they exceed SQLite's cache, so that uncommitted pages reach the file. */
const RECORDS = 70;
const RECORD_BYTES = 1_048_576;
const STATE = [
  'SELECT count(*) FROM records',
  'SELECT * FROM meta',
  'SELECT name FROM sqlite_schema ORDER BY name',
  'PRAGMA integrity_check',
];

type Step = (typeof STEPS)[number];

const configOf = (file: string) => ({
  url: `sqlite://${file}`,
  maxConnections: 1,
  requireTls: false,
});

async function restoreUntilKilled(from: string, to: string, driver: SqliteDriver, step: Step) {
  const store = await openSqlite(SCHEMA, to, { driver });
  const method = store[step]!.bind(store);
  store[step] = async (argument?: unknown) => {
    await method(argument as never);
    process.kill(process.pid, 'SIGKILL');
  };
  await readBackup(from, async (backup) => {
    await copyRecords(SCHEMA, backup, store);
    await finishCopy(backup, store);
  });
  await store.close();
}

function stateOf(file: string): unknown {
  const database = connectSqlite(file);
  const state = STATE.map((sql) => database.prepare(sql).all());
  database.close();
  return state;
}

function defineTests(): void {
  const [original, backup] = [join(tempDir(), 'akamu.db'), join(tempDir(), 'backup')];
  test.before(async () => {
    const fields = { text: 'x'.repeat(RECORD_BYTES) };
    const records = Array.from({ length: RECORDS }, (_, at) =>
      sampleRecord('k', `${at}`, at, fields),
    );
    const store = await openSqlite(SCHEMA, original);
    await store.commit(batchOf(records, [], [['node', 'n']]));
    await store.close();
    await backUp(configOf(original), backup, undefined);
  });
  for (const driver of SQLITE_DRIVERS) {
    for (const step of STEPS) {
      test(`${driver}: a restore that is killed after ${step} can be finished`, async () => {
        const [file, config] = [join(tempDir(), 'akamu.db'), join(tempDir(), 'akamu.toml')];
        const args = [import.meta.filename, CHILD, backup, file, driver, step];
        const signal = await new Promise((resolve) => {
          execFile(process.execPath, args, (error) => resolve(error?.signal));
        });
        assert.is(signal, 'SIGKILL');
        if (step === 'beginBulk') {
          const isTorn = existsSync(`${file}-journal`) && statSync(file).size > RECORD_BYTES;
          assert.ok(isTorn, 'the crash must leave uncommitted pages in the file');
        }
        const started = await awaitStore(SCHEMA, configOf(file), SILENT_LOG).then(
          (store) => store.close(),
          String,
        );
        assert.match(String(started), 'akamu restore was interrupted');

        writeFileSync(config, `[database]\nurl = "sqlite://${file}"\n`);
        const again = await runCommand(['restore', backup, '--config', config]);
        assert.is(again.code, 0, again.err);
        assert.equal(stateOf(file), stateOf(original));
      });
    }
  }
}

if (process.argv[2] === CHILD) {
  await restoreUntilKilled(...(process.argv.slice(3) as Parameters<typeof restoreUntilKilled>));
} else {
  defineTests();
  test.run();
}
