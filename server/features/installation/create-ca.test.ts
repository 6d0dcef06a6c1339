// `akamu ca create`, and the nodes that start without it.

import { X509Certificate } from 'node:crypto';
import { cpSync, existsSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { describeError } from '../../../io/operator-error.ts';
import { textLog } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { configAt, enter, filesIn, put } from '../../cli/testing/node-directory.ts';
import { Server } from '../../serve/server.ts';
import { loadConfig } from '../../testing/config.ts';
import { fixSuite, jumpClock, singleNode } from '../../testing/fixes.ts';
import { peekCaDatabase } from '../ca/stored.ts';
import { FileNode } from '../cluster/testing/file-node.ts';
import { Host } from '../journal/testing/host.ts';
import { requireServicePassword } from './service-access.ts';
import { thisSystem } from './systemd/system.ts';

const test = fixSuite();

const PASSWORD = 'a password that is long enough\n';
const read = (file: string) => readFileSync(file, 'utf8');
const certificate = (file: string) => new X509Certificate(read(file));

/** Opens and closes a server with the config file of the working directory. Returns its error. */
async function tryStart(lines: string[] = []): Promise<string> {
  const loaded = loadConfig();
  assert.ok(loaded.ok);
  const log = textLog((line) => lines.push(line));
  const opening = Server.open({ loaded, readConfig: () => loaded, log });
  return opening.then((server) => server.close().then(() => ''), describeError);
}

async function create(node: FileNode, ...options: string[]): Promise<string> {
  const { code, out, err } = await node.run('ca', 'create', ...options);
  assert.is(code, 0, err);
  return out;
}

async function refuses(node: FileNode, reason: RegExp, ...options: string[]): Promise<void> {
  const pemFiles = () =>
    Object.entries(filesIn(node.directory)).filter(([name]) => /\.pem/.test(name));
  const before = pemFiles();
  const { code, err } = await node.run('ca', 'create', ...options);
  assert.is(code, 1, err);
  assert.match(err, reason);
  assert.equal(pemFiles(), before, 'a refusal must change no key or certificate');
}

function addLab(node: FileNode, settings = ''): void {
  const files = `key_file = "${node.data}/lab/key.pem"\ncert_file = "${node.data}/lab/cert.pem"`;
  node.edit((text) => `${text}[[ca]]\nid = "lab"\n${files}\n${settings}\n`);
}

test('a node starts only with the CA that the command has created, whose fingerprint it prints', async () => {
  allowWarnings('base_url points', 'does not exist here');
  const node = await singleNode();
  assert.match(await tryStart(), /cert\.pem is missing.*akamu ca create$/s);
  const check = await node.run('config', 'check');
  assert.equal([check.code, /akamu\sca\screate/.test(check.err)], [0, true], check.err);
  assert.not.ok(existsSync('data'), 'a refusal must write nothing');

  assert.is(await create(node), `${certificate('data/ca/root.pem').fingerprint256}\n`);
  assert.equal(Object.keys(filesIn('data/ca')), [
    'cert.pem',
    'key.pem',
    'root-key.pem',
    'root.pem',
  ]);
  await refuses(node, /already exists/);
  await node.start();
  assert.is(node.server.defaultCa.rootPem, read('data/ca/root.pem'));
});

test('a node refuses to start without its volume, and starts with it', async () => {
  const node = await (await singleNode()).start();
  await node.stop();
  renameSync('data', 'volume');
  assert.match(await tryStart(), /is missing.*mount the node's data volume/s);
  assert.not.ok(existsSync('data'), 'a refusal must write nothing');
  renameSync('volume', 'data');
  assert.is(await tryStart(), '');
});

test('a node that has lost only one of the two files is told which', async () => {
  const node = await singleNode();
  await create(node);
  rmSync('data/ca/cert.pem');
  assert.match(await tryStart(), 'exists but cert_file');
  await refuses(node, /exists but cert_file/);
});

test('the command completes a creation that was interrupted at its last step', async () => {
  const node = await singleNode();
  const fingerprint = await create(node);
  renameSync('data/ca/cert.pem', 'data/ca/cert.pem.new');
  assert.is(await create(node), fingerprint);
});

test('with existing = true, no command creates a root', async () => {
  const node = await singleNode('existing = true');
  await refuses(node, /existing = true/);
  assert.match((await node.run('ca', 'csr')).err, 'existing = true');
  assert.is((await node.run('config', 'check')).code, 1);
});

test('a CA that the database knows gets no new root, but a new intermediate under its own', async () => {
  const node = await (await singleNode()).start();
  await node.stop();
  const { fingerprint256 } = certificate('data/ca/root.pem');
  renameSync('data/ca', 'lost');
  await refuses(node, /already knows this CA/);
  renameSync('lost', 'data/ca');
  for (const name of ['key', 'cert']) rmSync(`data/ca/${name}.pem`);
  assert.is(await create(node), `${fingerprint256}\n`);
});

test('nor does one of which the database has only certificates', async () => {
  const node = await (await singleNode()).start();
  assert.is((await node.run('cert', 'create', 'a.test')).code, 0);
  await node.stop();
  new Host(node.data, 'akamu').sql("DELETE FROM meta WHERE key LIKE 'ca%'");
  rmSync('data/ca', { recursive: true });
  await refuses(node, /already knows this CA/);
});

test('nor does one of which only the cluster secret is left, until that is moved away', async () => {
  const node = await (await singleNode()).start();
  await node.stop();
  renameSync('data', 'volume');
  cpSync('volume/ca/cluster-secret.pem', 'data/ca/cluster-secret.pem');
  await refuses(node, /the cluster secret .* shows that/);
  rmSync('data/ca/cluster-secret.pem');
  await create(node);
});

test('nor does `ca token --new-ca` give a second root to a CA whose files are lost', async () => {
  const node = await (await singleNode()).start();
  await node.stop();
  for (const name of ['key', 'cert', 'root', 'root-key']) rmSync(`data/ca/${name}.pem`);
  const uri = 'pkcs11:token=akamu;object=issuing?module-path=/never-loaded.so';
  node.edit((text) => text.replace(/^key_file = .*$/m, `key_file = "${uri}"`));
  const error = async () => (await node.run('ca', 'token', '--new-ca')).err;
  assert.match(await error(), 'already knows this CA');
  rmSync('data/akamu.db');
  assert.match(await error(), /the cluster secret .* shows that/);
});

test('a database that cannot be read stops the command', async () => {
  const node = await singleNode();
  put({ 'data/akamu.db': 'not a database, although it is long enough to have its header' });
  await refuses(node, /database/);
});

test('a node without data creates no root while its cluster runs, or if it is a member', async () => {
  allowWarnings('peer handshake failed authentication');
  const gossip = `127.0.0.1:${await freeStablePort()}`;
  const first = await (await FileNode.create(`listen_addr = "${gossip}"`)).start();
  const peers = `peers = ["http://${gossip}"]`;
  const [emptied, member] = [
    await FileNode.create(peers),
    await FileNode.create('existing_cluster = true'),
  ];
  await refuses(emptied, /the running peer/);
  await refuses(await FileNode.create(`peers = ["${first.url}"]`), /the running peer/);
  const single = await (await singleNode()).start();
  await refuses(await FileNode.create(`peers = ["${single.url}"]`), /the running peer/);
  await refuses(member, /existing_cluster = true/);
  await first.stop();
  await create(emptied);
});

test('a second CA is created on one node only, even before it has issued anything', async () => {
  allowWarnings('shared settings differ between nodes');
  const first = await (await FileNode.create()).start();
  const [second, third] = [await first.addPeer(), await first.addPeer()];
  for (const node of [first, second, third]) addLab(node);
  const check = await second.run('config', 'check');
  assert.equal(
    [check.code, /ca\screate\s--ca\slab\s--config/.test(check.err)],
    [1, true],
    check.err,
  );

  // Until one of them restarts, neither can know of the other's.
  for (const node of [first, third]) await create(node, '--ca', 'lab');
  await first.restart();
  await first.server.shareCopies();
  for (const node of [second, third]) {
    await node.until('hear of the CA', async () => {
      const { files } = await peekCaDatabase(configAt(node.file).database);
      return files.some(({ ca }) => ca.startsWith('lab/'));
    });
  }
  await refuses(second, /already knows this CA/, '--ca', 'lab');
  assert.match(await third.restart().then(() => '', String), 'is not the CA that the database');
  cpSync(join(first.data, 'lab'), join(second.data, 'lab'), { recursive: true });
  await second.restart();
});

test("a second CA gets the default CA's organization and password, and a name of its own", async () => {
  const name = 'common_name = "Example CA"';
  const node = await singleNode(`${name}\norganization = "example.com"\nkey_password_file = "pw"`);
  put({ pw: PASSWORD });
  addLab(node, name);
  for (const id of ['default', 'lab']) await create(node, '--ca', id);
  assert.is(certificate('data/lab/cert.pem').subject, 'O=example.com\nCN=Example CA lab');
  for (const file of ['key', 'root-key']) assert.match(read(`data/lab/${file}.pem`), 'ENCRYPTED');
  assert.is(await tryStart(), '');
});

test('an existing second CA keeps its name and its plain key, which is reported', async () => {
  allowWarnings(
    'base_url points',
    'issues to all accounts',
    'pw is readable by other users',
    'a password is configured',
  );
  const node = await singleNode();
  addLab(node);
  for (const id of ['default', 'lab']) await create(node, '--ca', id);
  put({ pw: PASSWORD });
  const settings = 'key_password_file = "pw"\nrequire_encrypted_key = true';
  node.edit((text) => text.replace('is_default = true', `$&\n${settings}`));
  assert.is((await node.run('ca', 'encrypt', '--ca', 'default')).code, 0);
  const lines: string[] = [];
  assert.is(await tryStart(lines), '');
  assert.match(lines.join(''), /is not encrypted.*akamu ca encrypt --ca lab/);
  assert.is((await node.run('ca', 'encrypt')).code, 0);
  assert.not.match((await node.run('config', 'check')).err, 'is not encrypted');
});

test('no plain key is created beside keys whose password the command does not have', async () => {
  const node = await singleNode();
  process.env['CREDENTIALS_DIRECTORY'] = node.directory;
  try {
    put({ 'akamu-key-password': PASSWORD });
    await node.start();
  } finally {
    delete process.env['CREDENTIALS_DIRECTORY'];
  }
  addLab(node);
  await refuses(node, /must be encrypted/, '--ca', 'lab');
  assert.match((await node.run('ca', 'csr', '--ca', 'lab')).err, 'must be encrypted');
});

test("the installed service's key credential requires a password, and other credentials do not", () => {
  const root = tempDir();
  const [file, unit] = [`${root}/akamu.toml`, `${root}/etc/systemd/system/akamu.service`];
  put({ [file]: '', [unit]: `ExecStart=akamu serve -c ${file}` });
  const check = (dropIn: string, ca = {}) => {
    put({ [`${unit}.d/override.conf`]: dropIn });
    requireServicePassword(file, ca, { ...thisSystem(), root });
  };
  for (const dropIn of [
    'LoadCredentialEncrypted=akamu-key-password:/a',
    'ImportCredential=akamu*',
  ]) {
    assert.throws(() => check(dropIn), /must be encrypted/);
    check(dropIn, { keyPasswordFile: 'password' });
  }
  check('LoadCredential=database-password:/a');
});

test('without a config file, only a start creates the CA, and not if the clock predates the program', async () => {
  allowWarnings('created a new CA');
  enter(tempDir());
  assert.match((await runCommand(['ca', 'create'])).err, /no config file.*akamu init/);
  const { now } = Date;
  jumpClock(-now());
  assert.match(await tryStart(), /cannot create CA "default": the system clock .* 1970-01-01/);
  Date.now = now;
  const lines: string[] = [];
  for (const _ of [1, 2]) assert.is(await tryStart(lines), '');
  const created = lines.filter((line) => line.includes('ca: created'));
  assert.is(created.length, 1);
  assert.match(created[0]!, certificate('data/ca/root.pem').fingerprint256);
  assert.is(statSync('data/ca/key.pem').mode & 0o777, 0o600);
});

test.run();
