// `akamu init --from`, on folders that OpenSSL has filled as other CAs do.

import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import { withFailingRename } from '../../../../io/testing/failing-rename.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { OpensslPki } from '../../../../tools/rig/openssl-pki.ts';
import { NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import { ignoredOptions, runCommand } from '../../../cli/testing/command.ts';
import type { Config } from '../../../config/config.ts';
import { loadConfig } from '../../../testing/config.ts';
import { profilesIn } from '../../ca/settings/profiles.ts';

const test = skipIf(suite('init --from'), NO_OPENSSL);
const OLD = '../old';
const LEAF = ['basicConstraints=CA:FALSE', 'keyUsage=digitalSignature'];
const home = process.cwd();
let directory: string;
/** Makes files, which `place` then puts into the old CA's folder. */
let pki: OpensslPki;

test.before.each(() => {
  directory = tempDir();
  pki = new OpensslPki(join(directory, 'workshop'));
  for (const name of ['old', 'node']) mkdirSync(join(directory, name));
  process.chdir(join(directory, 'node'));
  pki.certify('root', { days: 3000 });
  pki.certify('issuing', { by: 'root', serial: '77' });
});
test.after.each(() => process.chdir(home));

/** By path in the old folder: the workshop files to concatenate there. */
function place(files: { readonly [path: string]: string }): void {
  for (const [path, sources] of Object.entries(files)) {
    mkdirSync(dirname(join(OLD, path)), { recursive: true });
    const parts = sources.split(' ').map((source) => readFileSync(pki.path(source)));
    writeFileSync(join(OLD, path), Buffer.concat(parts));
  }
}

/** Writes NAME.enc in the legacy format, with the password NAME-password. */
function encrypt(...names: readonly string[]): void {
  for (const name of names) {
    const password = `pass:${name}-password`;
    pki.run('ec', '-in', `${name}.key`, '-aes256', '-passout', password, '-out', `${name}.enc`);
  }
}

function passwordOption(name: string): readonly string[] {
  writeFileSync('../password', `${name}-password\r\n`);
  return ['--from-password-file', '../password'];
}

/** Writes a CRL of the root, with a higher number than the last. */
function rootCrl(file: string, index = '', digest = 'sha256'): void {
  writeFileSync(pki.path('index'), index);
  if (!existsSync(pki.path('number'))) writeFileSync(pki.path('number'), '01');
  writeFileSync(pki.path('ca.cnf'), '[ca]\ndefault_ca=a\n[a]\ndatabase=index\ncrlnumber=number\n');
  const signer = ['-cert', 'root.pem', '-keyfile', 'root.key', '-md', digest];
  pki.run('ca', '-config', 'ca.cnf', ...signer, '-gencrl', '-crldays', '30', '-out', file);
}

function placeStepCa(): void {
  pki.certify('ssh');
  encrypt('root', 'issuing', 'ssh');
  writeFileSync(pki.path('ssh.pub'), 'ecdsa-sha2-nistp256 AAAA\n');
  place({
    'certs/root_ca.crt': 'root.pem',
    'certs/intermediate_ca.crt': 'issuing.pem',
    'certs/ssh_host_ca_key.pub': 'ssh.pub',
    'secrets/root_ca_key': 'root.enc',
    'secrets/intermediate_ca_key': 'issuing.enc',
    'secrets/ssh_host_ca_key': 'ssh.enc',
  });
}

function init(...options: readonly string[]) {
  return runCommand(['init', '--from', OLD, '--host', 'ca.corp.test', ...options]);
}

/** On a terminal, where `--yes` leaves only the questions that have no default. */
async function initWith(answers: readonly string[]) {
  const asked: string[] = [];
  const prompt = async (question: string) => answers[asked.push(question) - 1];
  const args = ['init', '--from', OLD, '--host', 'ca.corp.test', '--yes'];
  return { ...(await runCommand(args, { prompt })), asked };
}

async function assertTakenOver(run: { code: number; err: string }, name: string): Promise<Config> {
  assert.is(run.code, 0, run.err);
  const check = await runCommand(['config', 'check']);
  assert.equal([check.code, check.err], [0, 'akamu.toml: no errors\n']);
  const loaded = loadConfig('akamu.toml');
  assert.ok(loaded.ok);
  assert.is(loaded.config.ca[0]!.commonName, name);
  return loaded.config;
}

function assertRefused(run: { code: number; err: string }, message: string | RegExp): void {
  assert.is.not(run.code, 0);
  assert.match(run.err, message);
  assert.equal(readdirSync('.'), []);
}

const blocksIn = (...files: readonly string[]) =>
  files.flatMap((file) => fromPem(readFileSync(file, 'utf8')));

test("it asks only for the intermediate's password, and the key stays encrypted", async () => {
  placeStepCa();
  const snapshot = () =>
    readdirSync(OLD, { recursive: true }).map((name) => statSync(join(OLD, `${name}`)).ctimeMs);
  const before = snapshot();
  const run = await initWith(['root-password', 'issuing-password']);
  const { ca } = await assertTakenOver(run, 'issuing');
  const question = 'Password of ../old/secrets/intermediate_ca_key: ';
  assert.equal(run.asked, [question, `Wrong password. ${question}`]);
  assert.equal([ca[0]!.organization, ca[0]!.country], ['Example', 'CH']);
  assert.is(blocksIn('data/ca/key.pem')[0]!.label, 'ENCRYPTED PRIVATE KEY');
  assert.equal(readdirSync('data/ca').sort(), ['cert.pem', 'key.pem', 'root.pem']);
  assert.match(run.err, 'it stays in ../old/secrets/root_ca_key');
  assert.equal(snapshot(), before);
});

test('a missing or wrong password is reported with the file and the flag', async () => {
  placeStepCa();
  const message = /intermediate_ca_key: .*--from-password-file/;
  assertRefused(await init(), message);
  assertRefused(await init(...passwordOption('root')), message);
  // In the legacy format, the rest of the message depends on the key file's random IV.
  const typed = await initWith(['a', 'b', 'c', 'issuing-password']);
  assertRefused(typed, message);
  assert.is(typed.asked.length, 3);
  assertRefused(await initWith([]), message);
});

test('a key is stored unencrypted only on request, and with a warning', async () => {
  allowWarnings('the old key was encrypted');
  placeStepCa();
  const run = await init(...passwordOption('issuing'), '--key-password-file', 'none');
  await assertTakenOver(run, 'issuing');
  assert.match(run.err, 'warning: the old key was encrypted');
});

test("leaves' keys are passed over, and their URLs are listed", async () => {
  const urls = [
    'crlDistributionPoints=URI:http://old.test/crl',
    'authorityInfoAccess=OCSP;URI:http://old.test/ocsp,caIssuers;URI:http://old.test/ca',
  ];
  pki.certify('alice', { by: 'root', extensions: [...LEAF, ...urls] });
  encrypt('root', 'alice');
  place({
    'pki/ca.crt': 'root.pem',
    'pki/private/ca.key': 'root.enc',
    'pki/private/alice.key': 'alice.enc',
    'pki/issued/alice.crt': 'alice.pem',
    'pki/issued/sub.crt': 'issuing.pem',
    'pki/inline/alice.inline': 'root.pem alice.pem alice.enc',
  });
  const run = await initWith(['root-password']);
  await assertTakenOver(run, 'root');
  assert.equal(run.asked, ['Password of ../old/pki/private/ca.key: ']);
  assert.match(run.err, /serve\n.*cert import \S+old\n.*old\.test.*acme\/directory/s);
  assert.match(run.err, /old\.test\/crl\n +to http:\/\/ca\.corp\.test:8080\/ca\/default\/crl /);
  assert.match(run.err, /old\.test\/ocsp\n +to \S+\/ca\/ocsp /);
  assert.match(run.err, /old\.test\/ca\n +to \S+\/issuer\.cer /);
});

test('the nearest certificate with a similar name identifies an encrypted key', async () => {
  encrypt('root', 'issuing');
  place({
    'cacert.pem': 'root.pem',
    'private/cakey.pem': 'root.enc',
    'sub/cacert.pem': 'issuing.pem',
    'sub/private/cakey.pem': 'issuing.enc',
  });
  const run = await initWith(['issuing-password']);
  await assertTakenOver(run, 'issuing');
  assert.equal(run.asked, ['Password of ../old/sub/private/cakey.pem: ']);
});

test("names do not matter, and the root's password does not select the root", async () => {
  encrypt('root', 'issuing');
  place({ a: 'root.pem', b: 'issuing.pem', c: 'root.enc', d: 'issuing.enc' });
  assertRefused(await init(), /old\/c\n.*old\/d\n.*--from-key/s);
  assertRefused(await init(...passwordOption('root')), '--from-key');
  await assertTakenOver(await init(...passwordOption('issuing')), 'issuing');
});

test('an encrypted key that may belong to another CA is not passed over', async () => {
  placeStepCa();
  pki.certify('company', { days: 3000 });
  pki.certify('real', { by: 'company' });
  pki.certify('web', { by: 'real', extensions: LEAF });
  encrypt('real');
  place({ 'certs/certnew.cer': 'web.pem', 'secrets/signer.key': 'real.enc' });
  assertRefused(await init(...passwordOption('real')), /signer\.key\s+no CA certificate/);
  place({ 'certs/certnew.cer': 'real.pem company.pem' });
  assertRefused(await init(...passwordOption('issuing')), /signer\.key.*--from-key/s);
  // Now it is named like a leaf's key, but that leaf shows that its CA is in use.
  place({ 'certs/signer.crt': 'web.pem' });
  assertRefused(await init(...passwordOption('issuing')), /signer\.key.*--from-key/s);
  const named = ['--from-key', `${OLD}/secrets/signer.key`];
  await assertTakenOver(await init(...passwordOption('real'), ...named), 'real');
});

test("another CA's certificate alone raises no doubt", async () => {
  placeStepCa();
  pki.certify('partner');
  place({ 'certs/partner.crt': 'partner.pem' });
  await assertTakenOver(await init(...passwordOption('issuing')), 'issuing');
});

test("DER, renewals and stray files leave the newest chain and the root's newest CRL", async () => {
  pki.certify('renewed', { by: 'root', csr: 'issuing.csr', days: 2000 });
  pki.run('x509', '-in', 'root.pem', '-outform', 'DER', '-out', 'root.der');
  pki.run('x509', '-in', 'renewed.pem', '-text', '-out', 'renewed.txt');
  pki.run('pkey', '-in', 'issuing.key', '-outform', 'DER', '-out', 'key.der');
  rootCrl('first.crl');
  rootCrl('second.crl');
  place({ a: 'issuing.pem', b: 'renewed.txt', c: 'root.der', d: 'key.der', e: 'issuing.key' });
  place({ f: 'first.crl', g: 'second.crl', h: 'first.crl', huge: 'root.csr' });
  truncateSync(join(OLD, 'huge'), 2 ** 31);
  symlinkSync('.', join(OLD, 'loop'));
  symlinkSync('self', join(OLD, 'self'));
  writeFileSync(join(OLD, 'cut'), '-----BEGIN CERTIFICATE-----\nMIIB');
  await assertTakenOver(await init(), 'issuing');
  const expected = ['renewed.pem', 'root.pem', 'second.crl'].map((file) => pki.path(file));
  assert.equal(blocksIn('data/ca/cert.pem'), blocksIn(...expected));
});

const entry = (serial: string, reason = 'keyCompromise'): string =>
  `R\t491231000000Z\t200101000000Z,${reason}\t${serial}\tunknown\t/CN=${serial}\n`;
const entries = (length: number): string =>
  Array.from({ length }, (_, n) => entry(`1${String(n).padStart(31, '0')}`)).join('');

test('an older CRL is kept if the newest one has dropped an entry', async () => {
  rootCrl('first.crl', entry('0A'));
  rootCrl('second.crl');
  place({ all: 'issuing.pem root.pem issuing.key', a: 'first.crl', b: 'second.crl' });
  await assertTakenOver(await init(), 'issuing');
  assert.equal(blocksIn('data/ca/cert.pem').slice(2), blocksIn(`${OLD}/a`, `${OLD}/b`));
});

test('a hold that the parent has released is no revocation', async () => {
  rootCrl('first.crl', entry('4D', 'certificateHold'));
  rootCrl('second.crl');
  place({ all: 'issuing.pem root.pem issuing.key', a: 'first.crl', b: 'second.crl' });
  await assertTakenOver(await init(), 'issuing');
  assert.equal(blocksIn('data/ca/cert.pem').slice(2), blocksIn(`${OLD}/b`));
});

test('a CRL of over 1 MiB is checked, and no older one passes for it', async () => {
  allowWarnings('too large for cert_file');
  rootCrl('first.crl');
  rootCrl('revoking.crl', entries(18_000) + entry('4D'));
  place({ all: 'issuing.pem root.pem issuing.key', a: 'first.crl', b: 'revoking.crl' });
  assertRefused(await init(), 'has revoked it');
  rootCrl('second.crl', entries(18_000));
  place({ b: 'second.crl' });
  const run = await init();
  await assertTakenOver(run, 'issuing');
  assert.match(run.err, /warning: the CRLs of .*CN=root.* too\slarge/s);
  assert.is(blocksIn('data/ca/cert.pem').length, 2);
});

test("a parent's CRL that is damaged or signed with SHA-1 is reported", async () => {
  allowWarnings('copy the whole file again', 'this CRL was not kept');
  rootCrl('weak.crl', entry('0A'), 'sha1');
  place({ all: 'issuing.pem root.pem issuing.key', a: 'weak.crl' });
  writeFileSync(join(OLD, 'b'), '-----BEGIN X509 CRL-----\nMIIB');
  const run = await init();
  await assertTakenOver(run, 'issuing');
  assert.match(run.err, /warning: \.\.\/old\/a: .*SHA-1/s);
  assert.match(run.err, /warning: \.\.\/old\/b: .*truncated/s);
});

test("an OCSP responder's certificate does not make a root the issuing CA", async () => {
  pki.certify('ocsp', { by: 'root', extensions: [...LEAF, 'extendedKeyUsage=OCSPSigning'] });
  place({ chain: 'root.pem issuing.pem', key: 'root.key', ocsp: 'ocsp.pem' });
  assertRefused(await init(), '--from-key');
});

test('a root without leaves is not taken if a file may hide its intermediate', async () => {
  pki.run('crl2pkcs7', '-nocrl', '-certfile', 'issuing.pem', '-out', 'issuing.p7b');
  place({ a: 'root.pem root.key', b: 'issuing.p7b', c: 'issuing.key' });
  assertRefused(await init(), /is PKCS#7.*--from-key/s);
});

test('if several keys fit, the operator chooses', async () => {
  pki.certify('other', { by: 'root' });
  place({ chain: 'root.pem issuing.pem other.pem', a: 'issuing.key', b: 'other.key' });
  assertRefused(await init(), /CN=issuing.*CN=other.*--from-key FILE/s);
  await assertTakenOver(await initWith(['', '3', '2']), 'other');
});

test("a root's key is not taken for its intermediate's unless the operator names it", async () => {
  place({ chain: 'root.pem issuing.pem', key: 'root.key' });
  assertRefused(await init(), 'subordinate CA');
  await assertTakenOver(await init('--from-key', `${OLD}/key`), 'root');
});

test('a missing parent is the first thing left to do', async () => {
  place({ all: 'issuing.pem issuing.key' });
  const run = await init();
  await assertTakenOver(run, 'issuing');
  assert.match(run.err, /1\. The chain is incomplete.*CN=root/s);
});

test('a folder without a usable CA is refused with the reason', async () => {
  assertRefused(await init(), 'has no CA certificate');
  place({ chain: 'issuing.pem', key: 'root.key' });
  assertRefused(await init(), 'has no key for a CA certificate');
  assertRefused(await init('--from-key', `${OLD}/key`), 'no CA certificate for the key');
  place({ chain: 'issuing.pem root.pem', key: 'issuing.key', 'root-key': 'root.key' });
  for (const [options, message] of [
    [{ days: 0 }, 'expired at'],
    [{ extensions: ['keyUsage=keyCertSign'] }, 'missing crlSign'],
    [{ extensions: ['extendedKeyUsage=clientAuth'] }, 'does not allow TLS server'],
    [{ extensions: ['nameConstraints=permitted;DNS:other.test'] }, 'choose another --host'],
  ] as const) {
    pki.certify('flawed', { by: 'root', csr: 'issuing.csr', ...options });
    place({ chain: 'flawed.pem root.pem' });
    assertRefused(await init(), message);
  }
  rootCrl('root.crl', 'R\t491231000000Z\t200101000000Z\t4D\tunknown\t/CN=issuing\n');
  place({ chain: 'issuing.pem root.pem root.crl' });
  assertRefused(await init(), 'has revoked it');
});

test('an unsupported key type is named', async () => {
  const files = ['-keyout', 'weak.key', '-out', 'weak.csr'];
  pki.run('req', '-new', '-newkey', 'rsa:1024', '-nodes', '-subj', '/CN=weak', ...files);
  pki.certify('weak', { csr: 'weak.csr' });
  place({ all: 'weak.pem weak.key' });
  assertRefused(await init(), 'cannot be of type rsa:1024');
});

test('nothing is overwritten, written into the old folder, or left after a failure', async () => {
  placeStepCa();
  const password = passwordOption('issuing');
  assertRefused(await init(...password, '--config', `${OLD}/a.toml`), 'must stay as it is');
  assertRefused(await init(...password, '--key-password-file', `${OLD}/new`), 'must stay as it is');
  writeFileSync('../busy.toml', '');
  await withFailingRename('../busy.toml', async () => {
    assertRefused(
      await init(...password, '--force', '--config', '../busy.toml'),
      'cannot be written',
    );
  });
  await assertTakenOver(await init(...password), 'issuing');
  assert.match((await init(...password)).err, 'file already exists');
  assert.match((await init(...password, '--force')).err, 'already has a CA');
  renameSync('data/ca', 'data/moved');
  writeFileSync('data/akamu.db', '');
  assert.match((await init(...password, '--force')).err, 'already has a CA (data/akamu.db)');
});

test('a config file in another directory gets absolute paths', async () => {
  placeStepCa();
  const config = join(directory, 'akamu.toml');
  const run = await init(...passwordOption('issuing'), '--config', config);
  process.chdir(directory);
  const { ca } = await assertTakenOver(run, 'issuing');
  assert.is(ca[0]!.keyFile, resolve('node/data/ca/key.pem'));
});

test('only operators can use a profile with client_auth, also in a cluster', async () => {
  allowWarnings('no server is listening');
  place({ all: 'issuing.pem root.pem issuing.key' });
  const config = await assertTakenOver(await init('--address', '10.1.2.3'), 'issuing');
  assert.is(config.gossip?.listenAddr, '10.1.2.3:8082');
  assert.is(config.policy.profile, 'tlsserver');
  assert.equal(
    profilesIn(config).map(({ name, profile }) => [name, profile.eku, profile.allowedAccounts]),
    [
      ['tlsserver', ['server_auth'], []],
      ['manual', ['server_auth', 'client_auth'], ['manual']],
    ],
  );
});

test('options that contradict --from, or lack it, are usage errors', async () => {
  assertRefused(await init('--ca-name', 'New'), 'from its certificate');
  assertRefused(await init('--full'), 'cannot be used with --from');
  assertRefused(await runCommand(['init', '--from-key', 'key']), 'needs --from');
});

test('a password for a plain key, and "none" for a constrained CA, get a warning', async () => {
  allowWarnings('--from-password-file has no effect', '--name-constraints has no effect');
  pki.certify('limited', { by: 'root', extensions: ['nameConstraints=permitted;DNS:corp.test'] });
  place({ all: 'limited.pem limited.key root.pem' });
  const { code, err } = await init('--name-constraints', 'none', '--from-password-file', 'absent');
  assert.is(code, 0, err);
  assert.equal(ignoredOptions(err), ['name-constraints', 'from-password-file']);
});

test.run();
