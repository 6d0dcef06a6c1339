// `akamu cluster invite` on one host and `akamu cluster join FILE` on another, each a directory.

import { hash } from 'node:crypto';
import { chmodSync, readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { useCheapPassphrases } from '../../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { freeStablePorts } from '../../../../tools/rig/ports.ts';
import { NO_LOOPBACK_RANGE } from '../../../../tools/rig/requirements.ts';
import { type CommandRun, ignoredOptions, runCommand } from '../../../cli/testing/command.ts';
import { configAt, createCas, enter, filesIn, put } from '../../../cli/testing/node-directory.ts';
import { loadConfig } from '../../../config/load.ts';
import { SCHEMA } from '../../../testing/config.ts';
import { pendingExportsFile } from '../../ca/key-export.ts';
import { invitationContent } from '../setup/invitation.ts';
import { type Invitation, openBundle, readBundle, sealBundle } from '../setup/invitation-file.ts';
import { missingFiles, newConfig } from '../setup/new-node.ts';

const loopbackTest = skipIf(test, NO_LOOPBACK_RANGE);

const EAB_KEY = 'A'.repeat(43);
const before = process.cwd();
const top = tempDir();
const first = join(top, 'first');
let [count, unusedPort, single, bundle, passphrase] = [0, 0, '', '', ''];
let invited: CommandRun;
let invitation: Invitation;

useCheapPassphrases(test);
test.before(async () => {
  [unusedPort] = (await freeStablePorts(1)) as [number];
  single = `# Our CA.
listen_addr = "10.0.0.1:8443"
base_url = "https://ca.corp.test:8443"
[admin]
listen_addr = "127.0.0.1:${unusedPort}"
[database]
url = "sqlite://own/first.db"
[[ca]]
is_default = true
key_file = "${first}/pki/issuing.key"
cert_file = "${first}/pki/issuing.crt"
[[ca]]
id = "lab"
require_profile = false
key_file = "lab/key.pem"
cert_file = "lab/cert.pem"
[server]
external_account_required = true
audit_log_file = "${first}/audit.jsonl"
eab_keys = { fleet = { file = "secrets/fleet" } }
[attestation]
tpm_roots = ["lab/root.pem"]
`;
  enter(first, { 'akamu.toml': single, 'secrets/fleet': `${EAB_KEY}\n` });
  createCas();
  chmodSync('akamu.toml', 0o666);
  invited = await runCommand(['cluster', 'invite', '--address', '10.0.0.1', '--valid-for', '2h']);
  assert.is(invited.code, 0, invited.err);
  [bundle, passphrase] = [readFileSync('akamu.invite', 'utf8'), invited.out.trim()];
  invitation = openBundle(readBundle(bundle, 'file'), passphrase, Date.now());
});
test.after(() => process.chdir(before));

function newHost(files: Readonly<Record<string, string>> = {}): void {
  enter(join(top, `host${++count}`), { invite: bundle, ...files });
}

function joinWith(answer: string | undefined, ...options: readonly string[]): Promise<CommandRun> {
  return runCommand(['cluster', 'join', 'invite', ...options], {
    prompt: async (_, how) => {
      assert.ok(how?.isSecret, 'a passphrase must not be echoed');
      return answer;
    },
  });
}

/** Asserts that a command fails with this message and changes no file. */
async function refused(run: () => Promise<CommandRun>, message: string | RegExp): Promise<void> {
  const files = filesIn('.');
  const { code, err } = await run();
  assert.is(code, 1, err);
  assert.match(err, message);
  assert.equal(filesIn('.'), files);
}

test('a single node becomes a cluster of one, and keeps the text of its config file', () => {
  const added =
    '\n[gossip]\nlisten_addr = "10.0.0.1:8082"\nownership_ttl_secs = 45\ndiscovery = true\n';
  assert.is(readFileSync(join(first, 'akamu.toml'), 'utf8'), single + added);
  assert.is(statSync(join(first, 'akamu.toml')).mode & 0o777, 0o666, 'whatever the umask');
  assert.match(invited.err, /connect to http:..10.0.0.1:8082\n.*change it in \[gossip\]/);
  assert.match(invited.err, 'restart this node');
  assert.match(passphrase, /^(?:\w{5}-){4}\w{5}$/);
  assert.not.match(invited.err, passphrase);
  assert.is(statSync(join(first, 'akamu.invite')).mode & 0o777, 0o600);
});

test('the export of the keys awaits its audit, and the invitation does not show them', () => {
  enter(first);
  const { to, file } = JSON.parse(readFileSync(pendingExportsFile(configAt()), 'utf8'));
  assert.equal([to, file], ['invitation', resolve('akamu.invite')]);
  assert.not.match(readBundle(bundle, 'file').toString('latin1'), 'ca.corp.test');
  assert.is.not(sealBundle(invitation, passphrase), bundle, 'each salt must be new');
});

test('a new cluster is told what its nodes need to share one hostname', async () => {
  assert.match(invited.err, 'listen_only_when_ready');
  assert.match(invited.err.replace(/\s+/g, ' '), 'leave it off behind a floating address');
  assert.not.match(invited.err, 'names this host');
  newHost({
    'akamu.toml': `base_url = "https://localhost:8443"
[admin]
listen_addr = "127.0.0.1:${unusedPort}"
[server]
listen_only_when_ready = true
`,
  });
  createCas();
  const { err } = await runCommand(['cluster', 'invite', '--address', '10.0.0.1']);
  assert.match(err.replace(/\s+/g, ' '), 'a name that all nodes can share');
  assert.not.match(err, 'listen_only_when_ready');
});

test('--address has an effect only on a node that has no address yet', async () => {
  allowWarnings('--address has no effect');
  assert.equal(ignoredOptions(invited.err), []);
  newHost({ 'akamu.toml': `[admin]\nlisten_addr = "127.0.0.1:${unusedPort}"\n` });
  createCas();
  const invite = (address: string) =>
    runCommand(['cluster', 'invite', '--force', '--address', address]);
  assert.equal(ignoredOptions((await invite('10.0.0.1')).err), []);
  assert.equal(ignoredOptions((await invite('10.0.0.2')).err), ['address']);
});

test('a file that cannot be edited in place is kept beside the new one', async () => {
  const text = `# Ask Jane.\ngossip.fan_out = 1\nadmin.listen_addr = "127.0.0.1:${unusedPort}"\n`;
  newHost({ 'akamu.toml': text });
  createCas();
  const { code, err } = await runCommand(['cluster', 'invite', '--address', '10.0.0.1']);
  assert.equal(
    [code, configAt().gossip?.discovery, filesIn('.')['akamu.toml.old']],
    [0, true, text],
  );
  assert.match(err, 'akamu.toml.old');
});

test('an invitation carries neither the name of the node, nor a mark that 0.9 would reject', () => {
  newHost({ 'akamu.toml': `[[ca]]\nexisting = true\n[gossip]\nnode_name = "first"\n` });
  createCas();
  const loaded = loadConfig(configAt().schema, 'akamu.toml');
  assert.ok(loaded.ok);
  assert.not.match(invitationContent(loaded).settings, /node_name|existing/);
});

test('the new node has the settings and files of the first, but no root key', async () => {
  allowWarnings('no server is listening');
  newHost();
  const { code, err } = await joinWith(passphrase, '--address', '10.0.0.2');
  assert.is(code, 0, err);
  const { listenAddr, gossip, server, database, ca, attestation } = configAt();
  assert.is(gossip?.ownershipTtlSecs, 45);
  assert.equal(
    [listenAddr, gossip?.listenAddr, gossip?.peers, gossip?.discovery, database.url],
    ['10.0.0.2:8443', '10.0.0.2:8082', ['http://10.0.0.1:8082'], true, 'sqlite://data/akamu.db'],
  );
  assert.equal(
    [server.externalAccountRequired, server.eabKeys.get('fleet'), server.auditLogFile],
    [true, EAB_KEY, 'data/audit.jsonl'],
  );
  const [mine, theirs] = [filesIn('.'), filesIn(first)];
  assert.equal(
    [ca[0]!.keyFile, ca[1]!.keyFile, ca[1]!.rootCertFile, attestation.tpmRoots[0]!].map(
      (file) => mine[file],
    ),
    ['pki/issuing.key', 'lab/key.pem', 'lab/root.pem', 'lab/root.pem'].map((file) => theirs[file]!),
  );
  assert.is(Object.values(mine).filter((text) => text.includes('PRIVATE KEY')).length, 2);
  assert.is(statSync(ca[0]!.keyFile).mode & 0o777, 0o600);
  assert.is((await runCommand(['config', 'check'])).err, 'akamu.toml: no errors\n');
});

function withVersion(version: number): string {
  const body = Buffer.concat([Buffer.of(version), readBundle(bundle, 'file')]);
  const text = Buffer.concat([body, hash('sha256', body, 'buffer').subarray(0, 8)]);
  return bundle.replace(/\n[^-]+/, `\n${text.toString('base64')}\n`);
}

test('a truncated or edited invitation is rejected before the passphrase is needed', async () => {
  const middle = bundle.indexOf('\n', bundle.length / 2) + 1;
  const edited =
    bundle.slice(0, middle) + (bundle[middle] === 'A' ? 'B' : 'A') + bundle.slice(middle + 1);
  for (const [text, message] of [
    [bundle.slice(0, middle), 'is truncated'],
    [bundle.slice(0, middle) + bundle.slice(middle + 65), 'is damaged'],
    [edited, 'is damaged or was edited'],
    ['', 'is not an invitation'],
    [withVersion(2), 'is from a newer version'],
  ] as const) {
    newHost({ invite: text });
    await refused(() => joinWith(undefined), message);
  }
  assert.equal(
    readBundle(`pasted:\r\n${bundle.replaceAll('\n', '\r\n  ')}`, 'file'),
    readBundle(bundle, 'file'),
  );
});

test('a wrong or missing passphrase writes nothing', async () => {
  newHost();
  await refused(() => joinWith(`${passphrase}x`), 'wrong passphrase');
  await refused(() => joinWith(undefined), 'cancelled');
  await refused(() => runCommand(['cluster', 'join', 'invite']), '--passphrase-file');
});

test('an invitation expires', async () => {
  const minutes = (invitation.expiresMs - statSync(join(first, 'akamu.invite')).mtimeMs) / 60_000;
  assert.ok(minutes > 110 && minutes <= 120, String(minutes));
  newHost({ invite: sealBundle({ ...invitation, expiresMs: 0 }, passphrase) });
  await refused(() => joinWith(passphrase), 'expired at 1970-01-01 00:00 UTC');
});

test('an existing installation is left alone, even with --force', async () => {
  newHost({ 'akamu.toml': '# mine' });
  await refused(() => joinWith(passphrase), 'akamu.toml: file already exists');
  const options = ['--force', '--address', '10.0.0.2'];
  put({ 'data/akamu.db': 'records' });
  await refused(() => joinWith(passphrase, ...options), 'needs an empty database');
  put({ 'data/ca/lab/key.pem': 'another key' });
  await refused(() => joinWith(passphrase, ...options), 'data/ca/lab/key.pem already exists');
});

loopbackTest('the address is the one that reaches the cluster, which must be up', async () => {
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.2', resolve));
  const { port } = server.address() as { port: number };
  const urls = [`http://127.0.0.2:${port}`];
  const files = {
    invite: sealBundle({ ...invitation, urls }, passphrase),
    phrase: `${passphrase}\n`,
  };
  const run = () => joinWith(undefined, '--passphrase-file', 'phrase');
  newHost(files);
  const { code, err } = await run().finally(() => server.close());
  assert.is(code, 0, err);
  assert.is(configAt().gossip?.listenAddr, `127.0.0.1:${port}`);
  newHost(files);
  await refused(run, /cannot connect to .* \(ECONNREFUSED\)/);
});

test('a new node takes over a shared admin port, and never lists itself', () => {
  const settings = 'listen_addr = "[::]:443"\n[admin]\nlisten_addr = "0.0.0.0:8081"\n';
  const urls = ['http://10.0.0.1:8081', 'http://10.0.0.2:8081'];
  const at = (address: string) =>
    newConfig(SCHEMA, { ...invitation, settings, urls }, { address, hasIpv6: false });
  const { listenAddr, gossip } = at('10.0.0.2').config;
  assert.equal(
    [listenAddr, gossip?.listenAddr, gossip?.advertiseUrl, gossip?.peers],
    ['0.0.0.0:443', undefined, urls[1], [urls[0]]],
  );
  assert.throws(() => at('10.0.0.1'), /is the node that wrote the invitation/);
});

test('an invitation cannot write outside data/', () => {
  for (const path of ['/etc/x', 'data/../x', 'x', 'data/ca/..']) {
    assert.throws(() => missingFiles({ ...invitation, files: [{ path, content: '' }] }), /outside/);
  }
});

test('an invitation that cannot be created changes nothing', async () => {
  const invite =
    (...options: string[]) =>
    () => {
      return runCommand(['cluster', 'invite', '--address', '10.0.0.1', ...options]);
    };
  newHost({ short: 'secret\n' });
  await refused(invite(), 'akamu init --cluster');
  put({ 'akamu.toml': '[log]\n' });
  await refused(invite(), 'akamu ca create');
  createCas();
  for (const time of ['0m', '8d', 'soon']) await refused(invite('--valid-for', time), '1m and 7d');
  await refused(invite('--passphrase-file', 'short'), 'passphrase in short is too short');
  await refused(invite('--output', 'invite'), 'already exists');
});

test.run();
