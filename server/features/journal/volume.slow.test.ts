// A real server and real commands, while the volume of `journal_dir` is missing, read-only or hung.

import { copyFileSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { copySqlite } from '../../../io/store/sql/sqlite-backup.ts';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { FaultyVolume } from '../../../io/testing/faulty-volume.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { runAkamu } from '../../../tools/rig/akamu-command.ts';
import { AkamuProcess } from '../../../tools/rig/akamu-process.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { akamu, createCertificate, crlOf } from './testing/host.ts';

allowWarnings('this node cannot use its journal');

const WARNING = 'cannot use its journal';
const home = process.cwd();
let volume: FaultyVolume;
let node: AkamuProcess;
/** Both are valid in `old.db`. The first has been revoked since. */
let first = '';
let second = '';

const revoke = (serial: string) => akamu(`cert revoke ${serial} --yes`);

/** Those about the journal, as text. */
async function findings(): Promise<string> {
  const status = JSON.parse((await runCommand(['status', '--json'])).out);
  const all: readonly { code: string }[] = status.findings;
  const found = all.filter(({ code }) => /^journal-|task-failing|check-failed/.test(code));
  return found.map((each) => JSON.stringify(each)).join('\n');
}

async function assertRevoked(...serials: string[]): Promise<void> {
  const listed = await crlOf({ acmeUrl: node.origin });
  assert.equal(listed?.sort(), serials.sort());
}

async function stopAndRestore(): Promise<void> {
  await node.stop();
  for (const end of ['-wal', '-shm']) rmSync(`akamu.db${end}`, { force: true });
  copyFileSync('old.db', 'akamu.db');
}

async function assertRecovers(...serials: string[]): Promise<void> {
  await node.stop();
  await node.start();
  await assertRevoked(...serials);
  assert.is(await findings(), '');
}

test.before.each(async () => {
  const directory = tempDir();
  process.chdir(directory);
  volume = new FaultyVolume(directory);
  const validation = { dnsAddress: '127.0.0.1:1', httpPort: 1, tlsAlpnPort: 1 };
  const server = { journal_dir: volume.directory };
  node = await AkamuProcess.create({ directory, validation, server, tls: false });
  await node.start();
  first = await createCertificate('a');
  second = await createCertificate('b');
  await copySqlite('akamu.db', 'old.db');
  assert.not.match(await revoke(first), WARNING);
  assert.is(await findings(), '');
});
test.after.each(async () => {
  await node.kill();
  volume.detach();
  process.chdir(home);
});

test('a node starts, serves and stops on a hung volume, and replays it once it is back', async () => {
  await stopAndRestore();
  volume.hang();
  await node.start();
  assert.match(await findings(), /cannot read its journal.*is not responding.*restart/);
  assert.match(await revoke(second), WARNING);
  await node.stop();
  volume.repair();
  await assertRecovers(first, second);
});

test("a start during a hang does not lose track of the journal's successor", async () => {
  await node.stop();
  rmSync('old.db');
  await copySqlite('akamu.db', 'old.db');
  // As after a change of address, the node merges this file into a new journal.
  renameSync(`volume/${readdirSync('volume')[0]}`, 'volume/journal-0123456789ab.log');
  await node.start();
  await revoke(second);
  await stopAndRestore();
  volume.hang();
  await node.start();
  await node.stop();
  volume.repair();
  await node.start();
  await assertRevoked(first, second);
});

test('an idle node notices a hang, and catches up without a restart', async () => {
  volume.hang();
  await node.until('notice', async () => /cannot write.*is not responding/.test(await findings()));
  assert.match(await revoke(second), WARNING);
  volume.repair();
  await node.until('write its journal', async () => (await findings()) === '');
  await stopAndRestore();
  await assertRecovers(first, second);
});

test('a revocation and a stop get past a new hang', async () => {
  volume.hang();
  assert.match(await revoke(second), WARNING);
  await node.stop();
  volume.repair();
  await assertRecovers(first, second);
});

test('a database that goes back during a hang reopens, with what the journal has yet to get', async () => {
  volume.hang();
  await revoke(second);
  const database = connectSqlite('akamu.db', 10_000);
  const refill = ['records', 'meta', 'search_terms'].map(
    (table) => `DELETE FROM ${table}; INSERT INTO ${table} SELECT * FROM old.${table};`,
  );
  database.exec(`ATTACH 'old.db' AS old; BEGIN IMMEDIATE; ${refill.join('')} COMMIT`);
  database.close();
  await runCommand(['cert', 'show', second]);
  await node.until('reopen', () => node.log().includes('cannot read its journal'));
  await node.untilReady();
  await assertRevoked(second);
  volume.repair();
  await assertRecovers(first, second);
});

test('a read-only volume is replayed, and written once that is possible', async () => {
  await stopAndRestore();
  volume.makeReadOnly();
  await node.start();
  await assertRevoked(first);
  assert.match(await findings(), /cannot write its journal.*read-only/);
  assert.match(await revoke(second), WARNING);
  volume.repair();
  await stopAndRestore();
  await assertRecovers(first, second);
});

for (const mountPoint of ['absent', 'empty', 'read-only']) {
  test(`a volume that is mounted late applies after a restart: ${mountPoint} mount point`, async () => {
    await stopAndRestore();
    volume.unmount();
    if (mountPoint === 'empty') mkdirSync(volume.directory);
    if (mountPoint === 'read-only') volume.makeReadOnly();
    await node.start();
    assert.match(await findings(), /was missing.*mount (?:its|the journal's) volume/);
    assert.match(await revoke(second), WARNING);
    volume.mount();
    volume.repair();
    await node.until('notice the volume', async () =>
      /has appeared.*restart/.test(await findings()),
    );
    await assertRecovers(first, second);
  });
}

test('a volume that is mounted while the node is stopped applies too', async () => {
  await stopAndRestore();
  volume.unmount();
  await node.start();
  await node.stop();
  volume.mount();
  await node.start();
  await assertRevoked(first);
});

test('a volume that is unmounted under a running node is reported until it is back', async () => {
  volume.unmount();
  await node.until('miss the volume', async () => /was missing/.test(await findings()));
  assert.match(await revoke(second), WARNING);
  volume.mount();
  await node.until('use the volume', async () => (await findings()) === '');
  await stopAndRestore();
  await assertRecovers(first, second);
});

test('commands warn of a volume that hangs or is missing, and finish', async () => {
  writeFileSync('passphrase', 'a long passphrase');
  const backup = 'backup new --force --ca-files passphrase';
  const outputs = async (): Promise<readonly string[]> => {
    rmSync('akamu.db.before-restore', { force: true });
    const texts: string[] = [];
    for (const line of ['config check', backup, 'restore new --force --ca-files passphrase'])
      texts.push(await node.command(...line.split(' ')));
    assert.not.match(texts.join(''), 'error:');
    return texts;
  };
  await node.stop();
  for (const text of await outputs()) assert.not.match(text, /warning:.*journal/);
  volume.hang();
  for (const text of await outputs()) assert.match(text, /warning:.*journal.*is not responding/);
  // This rejects unless the exit code is 0.
  await runAkamu(backup.split(' '), node.directory);
  volume.repair();
  volume.unmount();
  for (const text of await outputs()) assert.match(text, /warning:.*journal/);
});

test.run();
