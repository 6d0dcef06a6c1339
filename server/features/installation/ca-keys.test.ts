// `akamu ca encrypt`, and the commands that write key files with a password.
// `akamu ca token` is tested in io/pki/signer.

import { readFileSync, renameSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import { keyFileText, loadKeyFile } from '../../../io/pki/signer/key-file.ts';
import { useCheapPassphrases } from '../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { caPaths } from '../../ca/config.ts';
import {
  firstSecret,
  readSecretFile,
  writeSecretFile,
} from '../../ca/files/cluster-secret-file.ts';
import { loadIfPresent } from '../../ca/files/open.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { configAt, createCas, enter, filesIn, put } from '../../cli/testing/node-directory.ts';
import { openStore } from '../../node/store.ts';

const home = process.cwd();
const directory = tempDir();
const SECRET = 'data/ca/cluster-secret.pem';
const PROTECTED = '[[ca]]\nkey_password_file = "password"\nrequire_encrypted_key = true\n';

const issuingKey = () => loadIfPresent(caPaths(configAt().ca[0]!), Date.now())!.issuer.key;
const plainSecretsIn = (folder: string): string[] => {
  const files = Object.entries(filesIn(folder));
  return files.filter(([, text]) => /BEGIN (PRIVATE KEY|AKAMU)/.test(text)).map(([name]) => name);
};

useCheapPassphrases(test);

test('encrypt protects both keys and the cluster secret, and changes the password', async () => {
  enter(join(directory, 'encrypt'), { 'akamu.toml': '', password: 'the first password' });
  createCas();
  const secret = firstSecret(issuingKey());
  writeSecretFile(SECRET, { secret, caKeyIds: [] });
  renameSync('data/ca/root-key.pem', 'data/linked.pem');
  symlinkSync('../linked.pem', 'data/ca/root-key.pem');
  assert.match((await runCommand(['ca', 'encrypt'])).err, 'has no password; set key_password_file');
  put({ 'akamu.toml': PROTECTED });
  assert.match((await runCommand(['config', 'check'])).err, 'akamu ca encrypt');
  const first = await runCommand(['ca', 'encrypt']);
  assert.is(first.code, 0, first.err);
  assert.equal(plainSecretsIn('data'), []);
  assert.is(statSync('data/ca/key.pem').mode & 0o777, 0o600);

  put({ old: 'the first password', password: 'the second password' });
  const before = filesIn('data');
  assert.match((await runCommand(['ca', 'encrypt'])).err, /decrypted .* --old-password-file FILE/);
  const wrong = await runCommand(['ca', 'encrypt', '--old-password-file', 'akamu.toml']);
  assert.match(wrong.err, /password in akamu.toml; /);
  assert.equal(filesIn('data'), before);
  assert.is((await runCommand(['ca', 'encrypt', '--old-password-file', 'old'])).code, 0);
  assert.is(firstSecret(issuingKey()).fingerprint, secret.fingerprint);
  assert.is(readSecretFile(SECRET, configAt().ca)!.secret.fingerprint, secret.fingerprint);
});

test('a key that shares its file with the certificate stays encrypted after a renewal', async () => {
  enter(join(directory, 'shared'), { 'akamu.toml': '', password: 'the first password' });
  createCas();
  const both = ['key', 'cert'].map((name) => readFileSync(`data/ca/${name}.pem`, 'utf8')).join('');
  const files = 'key_file = "data/ca/key.pem"\ncert_file = "data/ca/key.pem"\n';
  const admin = `[admin]\nlisten_addr = "unix:${directory}/none.sock"\n`;
  put({ 'data/ca/key.pem': both, 'akamu.toml': PROTECTED + files + admin });
  for (const command of ['encrypt', 'renew']) {
    const { code, err } = await runCommand(['ca', command]);
    assert.is(code, 0, err);
    assert.equal(plainSecretsIn('data'), []);
  }
  assert.is(issuingKey().type, 'ec:P-256');
});

test('a root key can have a password of its own, and `ca csr` encrypts a new key', async () => {
  const admin = `[admin]\nlisten_addr = "unix:${directory}/none.sock"\n`;
  enter(join(directory, 'root'), { 'akamu.toml': admin, password: 'the first password' });
  createCas();
  const rootKey = loadKeyFile('data/ca/root-key.pem', {});
  put({ 'data/ca/root-key.pem': keyFileText(rootKey, { keyPasswordFile: 'password' }) });
  assert.match((await runCommand(['ca', 'renew'])).err, 'is encrypted');
  assert.is((await runCommand(['ca', 'renew', '--root-password-file', 'password'])).code, 0);
  enter(join(directory, 'csr'), { 'akamu.toml': PROTECTED, password: 'the first password' });
  assert.is((await runCommand(['ca', 'csr'])).code, 0);
  assert.match(readFileSync('data/ca/key.pem', 'utf8'), 'BEGIN ENCRYPTED PRIVATE KEY');
});

test('init generates a password, and the first start writes no plain key', async () => {
  enter(join(directory, 'init'));
  const init = await runCommand(['init', '--host', 'localhost', '--key-password-file', 'password']);
  assert.match(init.err, 'wrote a new password to password');
  assert.is(statSync('password').mode & 0o777, 0o600);
  assert.ok(configAt().ca[0]!.requireEncryptedKey);
  createCas();
  assert.equal(plainSecretsIn('data'), []);
});

test('restore encrypts the files of a backup from before the password was set', async () => {
  allowWarnings(
    'akamu.toml stays as it',
    'the backup has only the certificates',
    'this host has no journal of this',
  );
  const passphrase = 'the backup passphrase';
  enter(join(directory, 'saved'), {
    'akamu.toml': `[admin]\nlisten_addr = "unix:${directory}/none.sock"\n`,
    passphrase,
  });
  createCas();
  const secret = firstSecret(issuingKey());
  writeSecretFile(SECRET, { secret, caKeyIds: [] });
  const rootKey = loadKeyFile('data/ca/root-key.pem', {});
  writeFileSync('data/ca/root-key.pem', fromPem(rootKey.toPem())[0]!.der);
  writeFileSync('data/ca/root.pem', rootKey.toPem(), { flag: 'a' });
  await (await openStore(SCHEMA, configAt().database, { mustExist: false })).close();
  const backup = [join(directory, 'backup'), '--ca-files', 'passphrase'];
  const saved = await runCommand(['backup', ...backup]);
  assert.is(saved.code, 0);
  assert.match(saved.err, 'only the certificates');
  const password = 'the first password';
  enter(join(directory, 'restored'), { 'akamu.toml': PROTECTED, passphrase, password });
  const { code, err } = await runCommand(['restore', ...backup]);
  assert.is(code, 0, err);
  assert.equal(plainSecretsIn('data'), []);
  assert.is(firstSecret(issuingKey()).fingerprint, secret.fingerprint);
  assert.is(loadKeyFile('data/ca/root-key.pem', configAt().ca[0]!).toPem(), rootKey.toPem());
  assert.is(readSecretFile(SECRET, configAt().ca)!.secret.fingerprint, secret.fingerprint);
});

test('a node that joins gets no plain key, and is told to move the password', async () => {
  allowWarnings('the password of the keys');
  const passphrase = 'the invitation passphrase';
  const text = `[admin]\nlisten_addr = "unix:${directory}/none.sock"\n${PROTECTED}`;
  enter(join(directory, 'host'), { 'akamu.toml': text, passphrase, password: 'the password' });
  createCas();
  const secret = firstSecret(issuingKey()).rotate(new Uint8Array(32));
  writeSecretFile(SECRET, { secret, caKeyIds: [] }, configAt().ca);
  const options = ['--passphrase-file', 'passphrase', '--address'];
  const invited = await runCommand(['cluster', 'invite', ...options, '127.0.0.1']);
  assert.is(invited.code, 0, invited.err);
  enter(join(directory, 'guest'), { passphrase });
  const line = ['cluster', 'join', '../host/akamu.invite', ...options, '127.0.0.2'];
  assert.match(
    (await runCommand(line)).err,
    'unless you install the service, move it out of data/',
  );
  assert.equal(plainSecretsIn('data'), []);
  assert.is(readSecretFile(SECRET, configAt().ca)!.secret.fingerprint, secret.fingerprint);
});

test.after(() => process.chdir(home));

test.run();
