// The commands that findings about backups, the journal and the config file print end those findings.

import { appendFileSync, chmodSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS } from '../../../core/lib/time.ts';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { put } from '../../cli/testing/node-directory.ts';
import { fixSuite, followFix, shell, singleNode, skipTime } from '../../testing/fixes.ts';
import { nightlyCheck } from '../backup/nightly-check.ts';
import { hostWithTimer } from '../backup/testing/timer.ts';
import type { FileNode } from '../cluster/testing/file-node.ts';

allowWarnings(
  'the backup is missing changes made',
  'the next start will not apply',
  'this host has no journal of this',
  'this node cannot use its journal',
  'held withdrawals discarded',
  DATA_LOST,
  'journal-held',
  'journal-replaced',
);

const JOURNALS = "Jo's journals";

const test = fixSuite();

/** Has a certificate, and a backup without the keys. */
async function backedUp(): Promise<FileNode> {
  const node = await singleNode(`[server]\njournal_dir = "${JOURNALS}"`);
  put({ PASSPHRASE_FILE: 'a long passphrase' });
  await shell(await node.start(), 'akamu cert create host.test --out host.crt');
  await shell(node, 'akamu backup backup');
  return node;
}

async function restore(node: FileNode): Promise<void> {
  await node.stop();
  rmSync('data/akamu.db.before-restore', { force: true });
  await shell(node, 'akamu restore backup --force');
  await node.start();
}

function journalFile(): string {
  return join(JOURNALS, readdirSync(JOURNALS).find((name) => name.endsWith('.log'))!);
}

test('no backup of the keys', async () => {
  await followFix(await backedUp(), 'no-backup', 'akamu backup');
});

test('daily backups that have stopped', async () => {
  allowWarnings('backups-stopped');
  const node = await backedUp();
  for (const day of [1, 2]) {
    await node.server.health.refresh();
    skipTime(DAY_MS);
    await shell(node, `akamu backup day-${day}`);
  }
  skipTime(5 * DAY_MS);
  await followFix(node, 'backups-stopped', 'akamu backup');
});

test('a nightly backup that fails', async () => {
  const node = await backedUp();
  node.checks = [nightlyCheck(hostWithTimer(node.file).system)];
  await node.restart();
  skipTime(3 * DAY_MS);
  await followFix(node, 'backup-failing', 'systemctl start');
});

test('an old backup', async () => {
  const node = await backedUp();
  skipTime(31 * DAY_MS);
  await shell(node, 'akamu revoke host.crt');
  await followFix(node, 'backup-old', 'akamu backup');
});

test('a restore that has lost a new token', async () => {
  allowWarnings(DATA_LOST, 'operator-locked');
  const node = await backedUp();
  await shell(node, 'akamu operator create owner --role administrator');
  await shell(node, 'akamu backup backup --force');
  await shell(node, 'akamu operator token owner');
  await restore(node);
  await followFix(node, 'operator-locked', 'akamu operator token');
  await followFix(node, 'data-loss', 'akamu node accept-loss');
});

for (const add of ['--apply', '--discard']) {
  test(`a missing journal, and one that is held until ${add}`, async () => {
    const node = await backedUp();
    await node.stop();
    rmSync(journalFile());
    await restore(node);
    await followFix(node, 'journal-replaced', 'akamu node accept-loss');
    await shell(node, 'akamu revoke host.crt');
    await restore(node);
    const next = () => shell(node, 'akamu node accept-loss');
    await followFix(node, 'journal-held', 'akamu journal held', { add, next });
  });
}

test('a damaged journal', async () => {
  const node = await backedUp();
  await node.stop();
  appendFileSync(journalFile(), '12345678 ["certificate","0');
  await followFix(await node.start(), 'journal-replaced', 'akamu node accept-loss');
});

test('the journal of another CA', async () => {
  const node = await backedUp();
  await node.loseVolume();
  await shell(node, 'akamu ca create');
  await followFix(await node.start(), 'journal-replaced', 'akamu node accept-loss');
});

test('a config file with an error', async () => {
  allowWarnings('reload failed', 'reload-needed');
  const node = await (await singleNode()).start();
  node.edit((text) => `${text}[log]\nlevel = "loud"`);
  node.server.reload();
  const first = () => node.edit((text) => text.replace('loud', 'warn'));
  await followFix(node, 'reload-needed', 'akamu reload', { first });
});

test('a setting that needs a restart', async () => {
  allowWarnings('setting changed');
  const node = await (await singleNode()).start();
  node.edit((text) => `${text}validity_days = 30`);
  await node.run('reload');
  await followFix(node, 'restart-needed', 'systemctl restart');
});

test('a key that other users can read', async () => {
  allowWarnings('secret-readable');
  const node = await (await singleNode()).start();
  chmodSync('data/ca/key.pem', 0o644);
  await followFix(node, 'secret-readable', 'chmod ');
});

test.run();
