// What `akamu backup` and `akamu restore` refuse, on a stopped node with stand-ins for its CA files.

import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { explanationText } from '../../../core/lib/explanation.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { copyRecords } from '../../../io/store/copy.ts';
import { copySqlite, readBackup, writeBackup } from '../../../io/store/sql/sqlite-backup.ts';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { batchOf, sampleRecord } from '../../../io/store/testing/samples.contract.ts';
import { useCheapPassphrases } from '../../../io/testing/cheap-passphrases.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { runCommand } from '../../cli/testing/command.ts';
import type { DatabaseConfig } from '../../config/node/settings.ts';
import { STAMP } from '../../node/journal/lines.ts';
import { awaitStore, openStore } from '../../node/store.ts';
import { loadConfig, readConfig } from '../../testing/config.ts';
import { thisSystem } from '../installation/systemd/system.ts';
import { backUp } from './backup-file.ts';
import { sealFiles } from './node-files.ts';

allowWarnings('this host has no journal of this');

/** A stopped node with one record, the files of a CA, and a passphrase. */
async function withNode(
  run: (at: {
    readonly path: (name: string) => string;
    readonly database: DatabaseConfig;
    readonly akamu: (...args: string[]) => Promise<{ code: number; out: string; err: string }>;
  }) => Promise<void>,
): Promise<void> {
  const directory = tempDir();
  const path = (name: string): string => join(directory, name);
  const text = `[admin]\nlisten_addr = "unix:${path('none.sock')}"\n[database]\nurl = "sqlite://${path('akamu.db')}"\n[[ca]]
key_file = "${path('key.pem')}"\ncert_file = "${path('cert.pem')}"\n`;
  writeFileSync(path('akamu.toml'), text);
  writeFileSync(path('key.pem'), 'PRIVATE');
  writeFileSync(path('cert.pem'), 'the certificate');
  writeFileSync(path('secret'), 'correct horse\n');
  const read = readConfig(text, 'akamu.toml');
  assert.ok(read.ok);
  const { database } = read.config;
  const store = await openStore(SCHEMA, database, { mustExist: false });
  await store.commit(batchOf([sampleRecord('order', 'o1', 1)], [], [['node', 'n']]));
  await store.close();
  const akamu = (...args: string[]): ReturnType<typeof runCommand> =>
    runCommand([...args, '--config', path('akamu.toml')]);
  await run({ path, akamu, database });
}

useCheapPassphrases(test);

test('a short passphrase is refused for a new backup, but still opens an old one', () =>
  withNode(async ({ path, akamu }) => {
    allowWarnings('the passphrase');
    writeFileSync(path('short'), 'elevenchars   \n');
    const refused = await akamu('backup', path('b'), '--ca-files', path('short'));
    assert.is(refused.code, 1);
    assert.match(refused.err, `the passphrase in ${path('short')} is too short`);
    assert.not(existsSync(path('b')));
    const loaded = loadConfig(path('akamu.toml'));
    assert.ok(loaded.ok);
    await backUp(
      loaded.config.database,
      path('b'),
      sealFiles(thisSystem(), loaded, 'elevenchars   ', (warning) =>
        assert.unreachable(explanationText(warning)),
      ),
    );
    for (const name of ['key.pem', 'akamu.db']) rmSync(path(name));
    const restored = await akamu('restore', path('b'), '--ca-files', path('short'));
    assert.is(restored.code, 0, restored.err);
    assert.is(readFileSync(path('key.pem'), 'utf8'), 'PRIVATE');
  }));

test('CA files are backed up under a passphrase, and restored if missing', () =>
  withNode(async ({ path, akamu }) => {
    writeFileSync(path('log-key.pem'), 'PRIVATE, too');
    const saved = await akamu('backup', path('b'), '--ca-files', path('secret'));
    assert.is(saved.code, 0, saved.err);
    assert.match(saved.out, 'akamu.db, the config file and the CA files to ');
    assert.not.match(readFileSync(path('b'), 'latin1'), 'PRIVATE');
    for (const name of ['key.pem', 'log-key.pem', 'akamu.db']) rmSync(path(name));
    writeFileSync(path('wrong'), 'incorrect horse');
    const refused = await akamu('restore', path('b'), '--ca-files', path('wrong'));
    assert.match(refused.err, `the passphrase in ${path('wrong')} is wrong for ${path('b')}`);
    assert.not(existsSync(path('akamu.db')), 'nothing was begun');
    const restored = await akamu('restore', path('b'), '--ca-files', path('secret'));
    assert.is(restored.code, 0, restored.err);
    assert.is(readFileSync(path('key.pem'), 'utf8'), 'PRIVATE');
    assert.is(statSync(path('key.pem')).mode & 0o777, 0o600);
    assert.is(readFileSync(path('log-key.pem'), 'utf8'), 'PRIVATE, too');
    assert.match(restored.out, path('key.pem'));
    assert.not.match(restored.out, path('cert.pem'), 'it was there');
  }));

test('a DER key is restored intact, and a key that shares a file with its certificate stays private', () =>
  withNode(async ({ path, akamu }) => {
    const both = readFileSync(path('akamu.toml'), 'utf8').replace(
      path('cert.pem'),
      path('key.pem'),
    );
    writeFileSync(path('akamu.toml'), both);
    const bytes = Uint8Array.from({ length: 256 }, (_, byte) => byte);
    writeFileSync(path('key.pem'), bytes);
    writeFileSync(path('secret'), Buffer.from('\ufeffcorrect horse\r\n', 'utf16le'));
    assert.is((await akamu('backup', path('b'), '--ca-files', path('secret'))).code, 0);
    for (const name of ['key.pem', 'akamu.db']) rmSync(path(name));
    writeFileSync(path('secret'), 'correct horse');
    const restored = await akamu('restore', path('b'), '--ca-files', path('secret'));
    assert.is(restored.code, 0, restored.err);
    assert.equal(new Uint8Array(readFileSync(path('key.pem'))), bytes);
    assert.is(statSync(path('key.pem')).mode & 0o777, 0o600);
  }));

test('a restore overwrites nothing', () =>
  withNode(async ({ path, akamu }) => {
    await akamu('backup', path('b'), '--ca-files', path('secret'));
    assert.match((await akamu('backup', path('b'))).err, `${path('b')} already exists`);
    assert.is((await akamu('backup', path('b'), '--ca-files', path('secret'), '--force')).code, 0);
    const full = await akamu('restore', path('b'));
    assert.match(full.err, 'is not empty; use --force to replace it and keep the old one as');
    assert.not.match(full.err, 'the backup was made', 'a refusal must not follow a plan');
    writeFileSync(path('key.pem'), 'another key');
    const other = await akamu('restore', path('b'), '--ca-files', path('secret'), '--force');
    assert.match(other.err, `${path('key.pem')} already exists with different contents`);
    assert.not(existsSync(path('akamu.db.before-restore')));
    const forced = await akamu('restore', path('b'), '--force');
    assert.is(forced.code, 0, forced.err);
    assert.ok(existsSync(path('akamu.db.before-restore')));
    const again = await akamu('restore', path('b'), '--force');
    assert.match(
      again.err,
      `${path('akamu.db.before-restore')} from an earlier restore is in the way; move it away`,
    );
  }));

test('an interrupted restore is finished or refused, and no node starts on it', () =>
  withNode(async ({ path, akamu, database }) => {
    await akamu('backup', path('b'));
    rmSync(path('akamu.db'));
    await readBackup(path('b'), async (source) => {
      const store = await openStore(SCHEMA, database, { mustExist: false });
      const broken = { ...source, kindAfter: () => Promise.reject(new Error('broken off')) };
      await copyRecords(SCHEMA, broken, store).catch(() => {});
      await store.close();
    });
    const started = await awaitStore(SCHEMA, database, SILENT_LOG).then(
      () => 'started',
      (error: Error) => error.message,
    );
    assert.match(started, 'is incomplete because akamu restore was interrupted; run it again');

    const other = `${path('b')}.other`;
    await copySqlite(path('b'), other);
    const file = connectSqlite(other);
    file.exec("UPDATE meta SET value = 'another node'");
    file.close();
    assert.match((await akamu('restore', other)).err, 'is not empty');
    const again = await akamu('restore', path('b'));
    assert.is(again.code, 0, again.err);
    assert.match(again.err, 'the backup was made');
    await (await awaitStore(SCHEMA, database, SILENT_LOG)).close();
  }));

test('a restore shows its progress on a terminal', () =>
  withNode(async ({ path, akamu }) => {
    await akamu('backup', path('b'));
    const args = ['restore', path('b'), '--force', '--config', path('akamu.toml')];
    assert.match((await runCommand(args, { canRedraw: true })).err, 'restoring: 100%');
  }));

test('a restore is unfinished until it has noted which journal to expect', () =>
  withNode(async ({ path, akamu, database }) => {
    const stamp = sampleRecord(STAMP, '1', 0, { journal: 'j', boot: 'b', count: 1, atMs: 1 });
    const store = await openStore(SCHEMA, database, { mustExist: true });
    await store.commit(batchOf([stamp]));
    await store.close();
    await akamu('backup', path('b'));
    const file = connectSqlite(path('akamu.db'));
    file.exec(`DELETE FROM records; DELETE FROM meta;
      CREATE TRIGGER fail BEFORE UPDATE ON records BEGIN SELECT RAISE(ABORT, 'no stamp'); END`);
    file.close();
    assert.match((await akamu('restore', path('b'))).err, 'no stamp');
    const started = await awaitStore(SCHEMA, database, SILENT_LOG).then(
      (opened) => opened.close(),
      String,
    );
    assert.match(String(started), 'akamu restore was interrupted');
  }));

test('a forced restore that cannot work is refused before its plan, and a dry run says so', () =>
  withNode(async ({ path, akamu, database }) => {
    allowWarnings('a restore would be refused');
    await akamu('backup', path('b'));
    const assertRefused = async (reason: string) => {
      const { code, err } = await akamu('restore', path('b'), '--force');
      assert.equal([code, err.includes(reason), err.includes('was made')], [1, true, false], err);
      const tried = await akamu('restore', path('b'), '--force', '--dry-run');
      assert.match(tried.err, `a restore would be refused: ${reason}`);
    };
    const running = await openStore(SCHEMA, database, { mustExist: true });
    await assertRefused('the node is running').finally(() => running.close());
    writeFileSync(path('akamu.db.before-restore'), '');
    await assertRefused(`${path('akamu.db.before-restore')} from an earlier restore`);
  }));

test('a database is not moved aside while it is being read', () =>
  withNode(async ({ path, akamu }) => {
    await akamu('backup', path('b'));
    const reader = connectSqlite(path('akamu.db'));
    reader.exec('BEGIN');
    reader.prepare('SELECT count(*) FROM records').get();
    const refused = await akamu('restore', path('b'), '--force');
    reader.close();
    assert.match(refused.err, 'is in use by another program; stop that program first');
    assert.not(existsSync(path('akamu.db.before-restore')));
  }));

test('while a backup is written, a second one to the same file is refused', () =>
  withNode(async ({ path, akamu }) => {
    let second: Awaited<ReturnType<typeof akamu>> | undefined;
    await writeBackup(path('b'), undefined, async (unfinished) => {
      await copySqlite(path('akamu.db'), unfinished);
      second = await akamu('backup', path('b'));
    });
    assert.match(second!.err, 'another backup is being written to');
    assert.is((await akamu('restore', path('b'), '--force')).code, 0);
    assert.equal(
      readdirSync(path('.')).filter((name) => name.startsWith('b')),
      ['b'],
    );
  }));

test('a file that is not a backup, or is corrupt, is rejected with the reason', () =>
  withNode(async ({ path, akamu }) => {
    assert.is((await akamu('backup', path('b'))).code, 0);
    rmSync(path('akamu.db'));
    assert.match((await akamu('backup', path('c'))).err, "in the server's working directory");
    assert.match((await akamu('restore', path('nowhere'))).err, 'nowhere does not exist');
    assert.match((await akamu('restore', path('akamu.toml'))).err, 'is not an Akamu backup');
    assert.match(
      (await akamu('restore', path('b'), '--ca-files', path('secret'))).err,
      `${path('b')} contains no CA files`,
    );
    const damaged = readFileSync(path('b'));
    writeFileSync(path('cut'), damaged.subarray(0, damaged.length - 20_000));
    assert.match((await akamu('restore', path('cut'))).err, /is corrupted|is not an Akamu backup/);
    assert.not(existsSync(path('akamu.db')), 'nothing was begun');
  }));

test.run();
