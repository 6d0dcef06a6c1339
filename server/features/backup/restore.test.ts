// Restores a lost node into an empty directory. .ci/stages/pages does the same for a service.

import { scryptSync } from 'node:crypto';
import {
  chmodSync,
  chownSync,
  existsSync,
  lchownSync,
  mkdirSync,
  readdirSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { AuditEvent } from '../../../core/lib/event.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { skip } from '../../../core/testing/skip.ts';
import { seal } from '../../../io/pki/crypto/sealing.ts';
import { batchOf, sampleRecord } from '../../../io/store/testing/samples.contract.ts';
import { useCheapPassphrases } from '../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { requireConfig } from '../../cli/server-command.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { configAt, enter, filesIn, put } from '../../cli/testing/node-directory.ts';
import { openStore } from '../../node/store.ts';
import { SCHEMA as SETTINGS } from '../../testing/config.ts';
import { auditPendingExports } from '../ca/key-export.ts';
import { FileNode } from '../cluster/testing/file-node.ts';
import { thisSystem } from '../installation/systemd/system.ts';
import { Listener, postgres } from '../own-tls/testing/listener.ts';
import { backUp } from './backup-file.ts';
import { sealFiles } from './node-files.ts';

allowWarnings('akamu.toml stays as it', 'this host has no journal of this');

const PASSPHRASE = 'correct horse';
const OPTIONS = ['--ca-files', '../passphrase'];
const RESTORE = ['restore', '../backup', ...OPTIONS];
let [home, root] = ['', ''];
let files: Record<string, string> = {};

useCheapPassphrases(test);
test.before(async () => {
  [home, root] = [process.cwd(), tempDir()];
  files = {
    'akamu.toml': `# Zoë's CA\nca_listen_addr = "203.0.113.77:80"\n[admin]\nlisten_addr = "unix:${root}/none.sock"
[database]\nurl = { file = "secrets/url" }\n[[ca]]\nkey_password_file = "password"\nnext_key_files = ["next.pem", "later.pem"]
[attestation]\ntpm_roots = ["tpm.pem"]\n[server]\naudit_log_file = "logs/audit"\n`,
    'secrets/url': 'sqlite://data/akamu.db',
    'next.pem': 'next key',
    'tpm.pem': 'roots',
    'data/ca/key.pem': 'key',
    'data/ca/cert.pem': 'certificate',
  };
  enter(join(root, 'lost'), { ...files, password: 'secret', '../passphrase': PASSPHRASE });
  chmodSync('akamu.toml', 0o640);
  chmodSync('secrets', 0o3710);
  const store = await openStore(SCHEMA, configAt().database, { mustExist: false });
  await store.commit(batchOf([sampleRecord('order', 'o1', 1)], [], [['node', 'n']]));
  await store.close();
  const { code, err } = await runCommand(['backup', '../backup', ...OPTIONS], {
    env: { SUDO_USER: 'zoë' },
  });
  assert.equal([code, err], [0, '']);
});
test.after(() => process.chdir(home));

test('everything but the key password comes back, with its modes', async () => {
  enter(join(root, 'empty'));
  assert.match((await runCommand(RESTORE)).err, /put it in \S+password, then/);
  assert.equal(readdirSync('.'), []);
  put({ password: 'secret' });
  const { code, err } = await runCommand(RESTORE, { canRedraw: true });
  assert.is(code, 0, err);
  assert.match(err, 'restoring: 100%\r\x1b[Kwarning: 203.0.113.77 is not an address of this host');
  const restored = filesIn('.');
  for (const [path, content] of Object.entries(files)) assert.is(restored[path], content, path);
  assert.equal(
    ['akamu.toml', 'secrets'].map((path) => statSync(path).mode & 0o7777),
    [0o640, 0o3710],
  );
  assert.ok(existsSync('logs'));
});

test('an export from a stopped node is audited once, when the node starts', async () => {
  enter(join(root, 'lost'));
  const events: AuditEvent[] = [];
  const audit = { report: (event: AuditEvent) => events.push(event), settled: async () => {} };
  for (const _ of [1, 2])
    await auditPendingExports(configAt(), { unreadyReason: undefined }, audit);
  assert.equal(
    events.map(({ name, fields }) => [name, fields['to'], fields['user']]),
    [['ca: key exported', 'backup', 'zoë']],
  );
});

test('a backup of an earlier release restores, with a warning about trial mode', async () => {
  allowWarnings('there is no config file');
  enter(join(root, 'lost'));
  const salt = Buffer.alloc(16);
  const key = scryptSync(PASSPHRASE, salt, 32, { N: 2 ** 17, maxmem: 2 ** 28 });
  const box = seal(key, 'files of certificate authorities', Buffer.from('[["default/key","key"]]'));
  await backUp(configAt().database, '../old', Buffer.concat([salt, box]));
  enter(join(root, 'unconfigured'));
  const { code, err } = await runCommand(['restore', '../old', ...OPTIONS]);
  const { 'last-backup': time, ...restored } = filesIn('data/ca');
  assert.equal([code, restored], [0, { 'key.pem': 'key' }]);
  assert.ok(Date.parse(time!.trim()) > 0, 'the node must know of the backup that it came from');
  assert.match(err, 'would start in trial mode');
});

test('a wrong key password is refused, and the right one can take its place', async () => {
  const password = { password: 'a long key password' };
  enter(join(root, 'encrypted'), password);
  const node = await FileNode.create();
  node.edit((text) => text.replace(/\[gossip\].*/s, `key_password_file = "password"\n`));
  await (await node.start()).stop();
  assert.is((await node.run('backup', '../encrypted.backup', ...OPTIONS)).code, 0);
  await node.loseVolume();
  const restore = () => node.run('restore', '../encrypted.backup', ...OPTIONS);
  enter(join(root, 'mistyped'), { password: 'another password' });
  const { err } = await restore();
  assert.match(err.replace(/\s+/g, ' '), /cannot be decrypted.*there, then run this command again/);
  assert.not.match(err, 'ca encrypt');
  put(password);
  assert.is((await restore()).code, 0);
});

test("if the backup's database URL no longer works, its config file can be corrected", async () => {
  const listener = await Listener.start(postgres);
  // 0.0.0.0 reaches the mock, but counts as another host.
  const remote = `postgres://akamu@0.0.0.0:${listener.port}/akamu`;
  enter(join(root, 'lost'));
  const { database } = configAt();
  const text = `[database]\nurl = "${remote}"\n`;
  const keys = { 'data/ca/key.pem': 'key', 'data/ca/cert.pem': 'certificate' };
  enter(join(root, 'remote'), { 'akamu.toml': text, ...keys });
  const loaded = requireConfig(SETTINGS, 'akamu.toml', 'none');
  const sealed = sealFiles(thisSystem(), loaded, PASSPHRASE, () => {});
  process.chdir(join(root, 'lost'));
  await backUp(database, '../remote.backup', sealed);

  enter(join(root, 'replacement'));
  const restore = () => runCommand(['restore', '../remote.backup', ...OPTIONS]);
  const { code, err } = await restore();
  listener.close();
  assert.is(code, 1);
  assert.match(err, /does not support TLS.*sslmode=disable.*restored akamu.toml, but no keys/s);
  assert.equal(filesIn('.'), { 'akamu.toml': text });
  put({ 'akamu.toml': text.replace(remote, 'sqlite://data/akamu.db') });
  assert.is((await restore()).code, 0);
  assert.is(filesIn('data/ca')['key.pem'], 'key');
});

test('a restore on an empty host points out a forgotten --ca-files', async () => {
  allowWarnings('the backup also has the node', 'there is no config file');
  enter(join(root, 'forgotten'));
  assert.match((await runCommand(['restore', '../backup'])).err, 'with --ca-files');
  enter(join(root, 'without its volume'), { 'akamu.toml': '' });
  assert.match((await runCommand(['restore', '../backup'])).err, 'with --ca-files');
});

test('a restore without the vote file says that the issuance log stalls, and what to do', async () => {
  allowWarnings('the backup also has the node', 'the issuance log will stall unless');
  const restore = async () => (await runCommand(['restore', '../backup', '--force'])).err;
  enter(join(root, 'log'), { 'akamu.toml': '[mtc]\nenabled = true\ntrust_anchor_id = "32473.1"' });
  assert.match(await restore(), /log-votes,.*stall.*log-key\.pem.*trust_anchor_id/s);
  put({ 'data/ca/log-votes': '' });
  const output = await restore();
  assert.not.match(output, 'log-votes');
  assert.match(
    output,
    /^the backup was made on 20.*\nit is a backup of .*\nwarning: this host has no journal.*cert import/,
  );
});

const AS_ROOT = "commands that run as root leave the files usable by the server's user";
if (process.getuid?.() !== 0) skip(test, AS_ROOT, 'this needs root');
else {
  test(AS_ROOT, async () => {
    enter(join(root, 'service'), { 'akamu.toml': '' });
    mkdirSync('data');
    chownSync('data', 4242, 4343);
    assert.match((await runCommand(RESTORE)).err, 'akamu.toml stays as it is, although');
    assert.is((await runCommand(['restore', '../backup', '--force'])).code, 0);
    put({
      'akamu.toml': `[admin]\nlisten_addr = "unix:${root}/none.sock"\n[[ca]]\nkey_file = "data/new/key.pem"\ncert_file = "data/new/cert.pem"\n`,
    });
    assert.match((await runCommand(['ca', 'csr'])).err, 'wrote a new key');
    for (const name of readdirSync('data', { recursive: true })) {
      const { uid, gid } = statSync(`data/${name}`);
      assert.equal([uid, gid], [4242, 4343], `${name}`);
    }
    chownSync('akamu.toml', 0, 4444);
    chmodSync('akamu.toml', 0o640);
    assert.is((await runCommand(['init', '--force'])).code, 0);
    const { gid, mode } = statSync('akamu.toml');
    assert.equal([gid, mode & 0o777], [4444, 0o640]);
  });

  test("root follows another user's link only into that user's directory", async () => {
    enter(join(root, 'linked'), { 'akamu.toml': '' });
    for (const directory of ['data', 'elsewhere']) mkdirSync(directory);
    symlinkSync('../elsewhere', 'data/ca');
    for (const path of ['data', 'data/ca']) lchownSync(path, 4242, 4343);
    assert.match((await runCommand(RESTORE)).err, /data\/ca: is a link/);
    assert.equal(readdirSync('elsewhere'), []);
    chownSync('elsewhere', 4242, 4444);
    assert.is((await runCommand(RESTORE)).code, 0);
  });
}

test.run();
