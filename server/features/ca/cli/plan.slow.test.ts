// Plans, revocations and their effect on issued certificates, on a real server.

import { X509Certificate } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, get } from 'node:https';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { createNode } from '../../../../tools/load/akamu.ts';
import type { AkamuProcess } from '../../../../tools/rig/akamu-process.ts';
import { OpensslPki } from '../../../../tools/rig/openssl-pki.ts';
import { openTestbed } from '../../../../tools/rig/testbed.ts';
import { until } from '../../../../tools/rig/until.ts';
import type { Context } from '../../../cli/command.ts';
import { runOn } from '../testing/command.ts';

allowWarnings('this breaks the chain');

const testbed = await openTestbed();
/** Each test has its own. */
let node: AkamuProcess;
let pki: OpensslPki;
let started = 0;

test.before.each(async () => {
  node = await createNode(testbed, `node-${started++}`, {});
  await node.start();
  pki = new OpensslPki(node.caDirectory);
  cpSync(pki.path('root-key.pem'), pki.path('root.key'));
});
test.after.each(() => node.kill());
test.after(() => testbed.close());

const run = (line: string, code = 0, context?: Partial<Context>) =>
  runOn(node, line, code, context);
const json = async (line: string) => JSON.parse((await run(`${line} --json`)).out);
const read = (file: string) => readFileSync(pki.path(file), 'utf8');
const serialIn = (file: string) => new X509Certificate(read(file)).serialNumber.toLowerCase();
const issue = (name: string) => run(`cert create ${name}.example.com --out @${name}.crt`);
const stateOf = async (name: string) => (await json(`cert show ${serialIn(`${name}.crt`)}`)).state;
const fetchText = async (path: string) => (await fetch(node.origin + path)).text();

function configure(setting: string): void {
  const text = readFileSync(node.configFile, 'utf8');
  writeFileSync(node.configFile, text.replace(/^\[+ca\]+$/m, `$&\n${setting}`));
}

async function snapshot() {
  // The server writes to its journal up to a second after a change.
  const names = readdirSync(pki.directory).filter((name) => !name.startsWith('journal-'));
  const files = names.map(read);
  return [files, await json('cluster changes'), await fetchText('/ca/root.crl')];
}

/** Pins NAME.crt to a new operator. Returns a function that logs in with it, and gives the status. */
async function operator(name: string, agent: Agent | false = false) {
  await run(`operator create ${name} --role administrator --certificate @${name}.crt`);
  const options = {
    cert: read(`${name}.crt`),
    key: read(`${name}.key`),
    agent,
    rejectUnauthorized: false,
  };
  const url = `${node.adminUrl.replace('http:', 'https:')}/admin/session`;
  return () =>
    new Promise((resolve, reject) => {
      get(url, options, (response) =>
        response.resume().on('end', () => resolve(response.statusCode)),
      ).on('error', reject);
    });
}

/** Writes NAME.crt, signed with OpenSSL and followed by its issuer. */
function signClient(name: string, by: string): void {
  const leaf = pki.certify(name, { by, extensions: ['basicConstraints=CA:FALSE'] });
  writeFileSync(pki.path(`${name}.crt`), leaf + read(`${by}.pem`));
}

test('a refusal, a dry run and a declined question change nothing', async () => {
  allowWarnings('this stops CA default from issuing');
  await issue('a');
  const serial = serialIn('cert.pem');
  writeFileSync(pki.path('password'), 'a long enough password\n', { mode: 0o600 });
  configure(`ca_validity_years = 11\nkey_password_file = "${pki.path('password')}"`);
  const before = await snapshot();
  for (const [line, reason] of [
    [`root-list --force --revoke ${serialIn('root.pem')}`, 'is the root itself'],
    [`root-list --revoke ${serial.slice(0, 7)}`, `is only the start of ${serial}`],
    [`root-list --revoke ${serialIn('a.crt')}`, 'use akamu revoke'],
    ['retire-root', 'first replace this one'],
    ['new-root --new-root-key @next.key --delay soon', '--delay must be'],
  ] as const) {
    assert.match((await run(`ca ${line}`, 1)).text, reason);
  }
  for (const line of [
    'renew',
    'renew --new-key',
    'renew --output @out.pem',
    'csr --new-key',
    'import @cert.pem',
    'new-root --new-root-key @next.key',
    'root-list',
    'encrypt',
  ]) {
    assert.match((await run(`ca ${line} --dry-run`)).text, /^would .* nothing was changed/);
  }
  const revoke = `ca root-list --revoke ${serial.slice(0, 13)}`;
  const { untrusted, stoppedCas } = await json(`${revoke} --dry-run`);
  assert.equal([untrusted, stoppedCas], [1, ['default']]);
  assert.match(
    (await run(revoke, 1, { prompt: async () => 'no' })).text,
    'chain of 1 certificate;',
  );
  assert.equal(await snapshot(), before);

  await run(revoke, 0, { prompt: async () => 'yes' });
  assert.is(await stateOf('a'), 'untrusted');
  assert.is((await json('stats')).untrusted, 1);
  await run('cert revoke --name a.example.com --yes');
  assert.is(await stateOf('a'), 'revoked');
});

test('--undo --yes keeps what our own roots certified, and a terminal can withdraw it', async () => {
  allowWarnings(
    'a stolen node can forge times',
    'kept ca-chain CA default',
    'kept ca-key CA default',
    'withdrawing ca-chain CA default',
    'withdrawing ca-key CA default',
  );
  await run('ca new-root --new-root-key @next.key --delay 0');
  await run('ca renew --new-key --root-key @next.key --delay 0');
  await issue('a');
  const before = await snapshot();
  const undo = 'cluster changes --undo --since 2020-01-01';
  assert.match((await run(`${undo} --dry-run`)).text, 'would keep ca-key');
  assert.match((await run(`${undo} --yes`)).text, /revoke it with.*undid 0 changes/);
  assert.equal(await snapshot(), before);
  assert.match((await run(undo, 0, { prompt: async () => 'yes' })).text, 'chain of 1 certificate;');
  assert.is(await stateOf('a'), 'untrusted');
});

test('a certificate that was overwritten while the server was stopped is revoked with its key', async () => {
  await issue('before');
  const old = serialIn('cert.pem');
  await node.stop();
  configure('ca_validity_years = 11');
  await run('ca renew');
  await node.start();
  const { steps } = await json(`ca root-list --revoke ${serialIn('cert.pem')} --dry-run`);
  assert.match(steps.join(), `revoke ${old}`);
  await run(`ca root-list --revoke ${old} --reason superseded`);
  await issue('after');
  assert.equal([await stateOf('before'), await stateOf('after')], ['untrusted', 'valid']);
});

test('a retired root is neither offered nor trusted, even after a restore', async () => {
  allowWarnings(
    'clients that do not trust',
    'other nodes still have these changes',
    'the backup is missing changes made',
    'the backup is missing',
    'this permanently cuts off clients',
  );
  signClient('thief', 'root');
  const logIn = await operator('thief');
  await issue('old');
  await run('backup @before-move');
  const { out: root } = await run('ca new-root --new-root-key @next.key --delay 0');
  const cross = (await json('ca show')).chain[1].serial;
  for (const line of [
    'retire-root',
    'retire-root --root-key @next.key',
    `root-list --revoke ${cross}`,
  ]) {
    assert.match((await run(`ca ${line}`, 1)).text, 'finish with akamu ca switch-root');
  }
  assert.match((await run('ca switch-root --dry-run')).text, 'will reject new certificates');
  await run('backup @before-switch');
  await run('ca switch-root');
  assert.match(
    (await run(`ca root-list --root-key @next.key --revoke ${cross}`, 1)).text,
    'pass that key',
  );
  assert.is(await logIn(), 200);
  const { text: plan } = await run('ca retire-root --dry-run');
  assert.match(plan, `revoke ${cross} (the cross-certificate of "`);
  assert.is(plan.match(/cross-certificate/g)?.length, 1);
  await run('ca retire-root');
  await issue('new');
  assert.is(await logIn(), 401);
  assert.is(await fetchText('/ca/roots'), root);
  assert.equal([await stateOf('old'), await stateOf('new')], ['untrusted', 'valid']);
  assert.is(await (await operator('new'))(), 200);
  assert.match((await run('ca switch-root --back', 1)).text, 'only one root');

  const restore = async (backup: string): Promise<void> => {
    await node.stop();
    await run(`restore @${backup} --force`);
    rmSync(`${node.databaseFile}.before-restore`);
  };
  await restore('before-move');
  await node.start();
  await issue('restored');
  assert.equal([await logIn(), await stateOf('restored')], [401, 'valid']);
  assert.is(await fetchText('/ca/roots'), root);

  // Forgetting undoes the move to the new root, but not the retirement of the old one.
  for (const [backup, rootKey, repair] of [
    ['before-switch', 'next.key', 'switch-root'],
    ['before-move', 'root.key', 'new-root --new-root-key @third.key'],
  ] as const) {
    await restore(backup);
    await run('journal forget --yes');
    await node.start();
    assert.is(await logIn(), 401);
    const { text } = await run(`ca renew --new-key --root-key @${rootKey}`, 1);
    assert.match(text, `akamu ca ${repair.split(' ')[0]}`);
    await run(`ca ${repair}`);
    await issue(backup);
    assert.is(await stateOf(backup), 'valid');
    assert.not.match(await fetchText('/ca/roots'), read('root.pem'));
  }
});

test('a revoked CA stays rejected on later requests, and after its key file is deleted', async () => {
  allowWarnings(
    'not a known intermediate certificate',
    'this stops CA default from issuing',
    'unlimited_starts',
  );
  pki.certify('sub', { by: 'root', serial: '0x1000' });
  await run('ca root-list --revoke 1000');
  // One agent reuses its connection, and the other would resume its TLS session.
  for (const keepAlive of [true, false]) {
    const agent = new Agent({ keepAlive });
    signClient(`client-${keepAlive}`, 'sub');
    const logIn = await operator(`client-${keepAlive}`, agent);
    assert.equal([await logIn(), await logIn()], [401, 401]);
    agent.destroy();
  }

  configure(`next_key_files = ["${pki.path('key-2.pem')}"]`);
  await run('reload');
  await run('ca renew --new-key');
  await until(
    async () => (await json('ca show')).otherKeys[0].state === 'previous',
    () => node.logTail(),
  );
  await issue('own');
  writeFileSync(pki.path('own.crt'), new X509Certificate(read('own.crt')).toString());
  const logIn = await operator('own');
  assert.is(await logIn(), 200);
  await run(`ca root-list --revoke ${(await json('ca show')).chain[0].serial}`);
  await node.stop();
  rmSync(pki.path('key-2.pem'));
  await node.startListening();
  await until(
    async () => (await logIn().catch(String)) === 401,
    () => node.logTail(),
  );
  assert.is(await stateOf('own'), 'untrusted');
});

test.run();
