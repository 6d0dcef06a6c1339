// Backups and restores that go wrong, on a real server with a real CA. Each test continues where
// the previous one ended.

import { X509Certificate } from 'node:crypto';
import {
  appendFileSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { copySqlite } from '../../../io/store/sql/sqlite-backup.ts';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { AkamuProcess } from '../../../tools/rig/akamu-process.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { createCas, enter, filesIn, put } from '../../cli/testing/node-directory.ts';

const WITH_KEYS = '--ca-files ../passphrase';
const home = process.cwd();
const root = mkdtempSync(join(tmpdir(), 'akamu-recovery-'));
let node: AkamuProcess;
let serial = '';
let issued = 0;

async function akamu(line: string, code = 0): Promise<string> {
  const run = await runCommand(line.split(' '));
  assert.is(run.code, code, `${line}: ${run.out}${run.err}`);
  return run.out + run.err;
}

async function issue(): Promise<string> {
  const file = `issued-${++issued}.crt`;
  await akamu(`cert create a.example.com --out ${file}`);
  return serialIn(file);
}

function serialIn(file: string): string {
  return new X509Certificate(readFileSync(file)).serialNumber.toLowerCase();
}

async function status(): Promise<string> {
  return (await runCommand(['status', '--json'])).out;
}

test.before(async () => {
  const validation = { dnsAddress: '127.0.0.1:1', httpPort: 1, tlsAlpnPort: 1 };
  node = await AkamuProcess.create({ directory: join(root, 'node'), validation });
  enter(node.directory, { '../passphrase': 'a long passphrase' });
  await node.start();
  serial = await issue();
  await akamu('operator create former --role administrator');
  await akamu(`backup ../night ${WITH_KEYS}`);
});
test.before.each(() => process.chdir(node.directory));
test.after(async () => {
  await node.kill();
  process.chdir(home);
  rmSync(root, { recursive: true });
});

test('a backup without the right key fails, and keeps the earlier one', async () => {
  const before = readFileSync('../night');
  const nightly = `backup ../night ${WITH_KEYS} --force`;
  renameSync('ca/key.pem', 'key');
  assert.match(await akamu(nightly, 1), /lacks \S+key\.pem/);
  writeFileSync('ca/key.pem', readFileSync('ca/root-key.pem'));
  assert.match(await akamu(nightly, 1), 'matches the key');
  renameSync('key', 'ca/key.pem');
  assert.ok(before.equals(readFileSync('../night')));
});

test('a backup replaces only a backup of this CA, and does so behind a link', async () => {
  for (const file of ['akamu.db', 'akamu.db.lock', 'ca/key.pem', 'akamu.toml']) {
    assert.match(await akamu(`backup ${file} --force`, 1), /own files|not a backup/);
  }
  symlinkSync('target', 'link');
  assert.match(await akamu('backup link --force', 1), 'link to a missing file');
  writeFileSync('target', '');
  await akamu('backup link --force');
  rmSync('target');
  await copySqlite('../night', 'target');
  assert.match(await akamu('restore target --dry-run'), 'has no checksum');
  assert.match(await akamu('backup link --force'), 'the replaced backup had the CA keys');
  assert.ok(lstatSync('link').isSymbolicLink());
  assert.match(await akamu('restore target --dry-run'), 'is intact');
  const other = connectSqlite('target');
  other.exec("UPDATE meta SET value = 'other' WHERE key = 'ca/default'");
  other.close();
  assert.match(await akamu('backup link --force', 1), 'the backup of a different CA');
  truncateSync('target', 1000);
  assert.match(await akamu('backup link --force', 1), 'cannot read the earlier backup');
});

test('a dry run, a flipped bit and the backup of another CA change nothing', async () => {
  enter(join(root, 'other'), { 'akamu.toml': '' });
  assert.match(await akamu(`restore ../night ${WITH_KEYS} --dry-run`), 'would restore data/ca/key');
  const good = readFileSync('../night');
  for (const offset of [20, good.indexOf(serial), good.length - 80, good.length - 2]) {
    writeFileSync('../bad', good.with(offset, good[offset]! ^ 1));
    assert.match(await akamu('restore ../bad', 1), 'wrong checksum');
  }
  assert.equal(readdirSync('.'), ['akamu.toml']);
  createCas();
  const before = filesIn('.');
  assert.match(await akamu('restore ../night --force', 1), 'belongs to a different CA');
  assert.equal(filesIn('.'), before);
});

test('a wrong key password is refused before anything is restored', async () => {
  const config = '[[ca]]\nkey_password_file = "../password"\n';
  enter(join(root, 'encrypted'), { 'akamu.toml': config, '../password': 'the right password' });
  appendFileSync('akamu.toml', `[admin]\nlisten_addr = "unix:${root}/none.sock"\n`);
  await akamu(`restore ../night ${WITH_KEYS}`);
  await akamu(`backup ../encrypted.backup ${WITH_KEYS}`);
  enter(join(root, 'empty'));
  put({ '../password': 'the wrong password' });
  assert.match(await akamu(`restore ../encrypted.backup ${WITH_KEYS}`, 1), 'cannot be decrypted');
  assert.equal(readdirSync('.'), []);
});

test('a restore says what it loses, and the node reports it until it is repaired', async () => {
  await akamu(`revoke ${serial}`);
  await akamu('operator create jane --role administrator');
  await akamu('operator delete former');
  assert.match(await akamu('ca renew --new-key --delay 0'), 'a new backup is due');
  await akamu(`ca root-list --revoke ${serialIn(node.issuerFile)}`);
  await issue();
  await akamu('backup ../noon');
  await node.stop();
  const declined = await runCommand(['restore', '../night', '--force'], {
    prompt: async () => 'no',
  });
  assert.match(declined.err, /unexpired certificate.*nothing was restored/s);
  assert.match(
    await akamu('restore ../night --force'),
    '1 CA key, 2 CA chains, 1 CA revocation, 1 operator, 1 operator removal and 1 revocation',
  );
  await node.start();
  assert.match(await status(), 'data-loss');
  assert.match(await akamu('cert create b.example.com', 1), 'revoked');
  assert.match(await akamu('backup ../noon --force', 1), 'that the database has lost');
  assert.match(await akamu('node accept-loss --dry-run'), `revocation: ${serial}`);
  await akamu(`revoke ${serial}`);
  assert.not.match(await akamu('node accept-loss', 1), serial);
  await akamu('node accept-loss --yes');
  assert.not.match(await status(), 'data-loss');
  assert.match(await akamu('audit list --json'), 'node: data loss accepted');
});

test('with an empty database, the key stays revoked and the admin API stays closed', async () => {
  await node.stop();
  rmSync(node.databaseFile);
  assert.match(await akamu('config check', 1), 'revoked');
  for (const line of ['ca renew', 'ca csr']) {
    assert.match(await akamu(line, 1), 'cannot be certified again');
  }
  await node.start();
  assert.match(await status(), 'data-loss');
  assert.is((await fetch(`${node.adminUrl}/admin/config`)).status, 401);
  assert.match(await akamu('cert create b.example.com', 1), 'revoked');
  await akamu('ca renew --new-key');
  assert.ok(await issue());
  assert.not.match(await akamu('node accept-loss --dry-run'), 'CA revocation');
});

test.run();
