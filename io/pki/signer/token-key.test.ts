// Keys in a PKCS#11 token, against SoftHSM.

import { execFileSync } from 'node:child_process';
import { randomBytes, X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../../core/testing/skip.ts';
import {
  firstSecret,
  portableSecretFile,
  readSecretFile,
  writeSecretFile,
} from '../../../server/ca/files/cluster-secret-file.ts';
import { runCommand } from '../../../server/cli/testing/command.ts';
import { createCas, enter, put } from '../../../server/cli/testing/node-directory.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { generateCaKey } from '../x509/keys.ts';
import { SignerUnavailable } from '../x509/signer.ts';
import { openSigner } from './open.ts';
import { NO_SOFTHSM, PIN, SoftToken } from './testing/softhsm.ts';
import { Token } from './token.ts';
import { generateTokenKey, importTokenKey, openTokenKey } from './token-key.ts';
import { parseTokenUri, type TokenUri } from './token-uri.ts';

const MESSAGE = Buffer.from('message');
const failure = (promise: Promise<unknown>): Promise<unknown> => promise.catch((error) => error);

if (NO_SOFTHSM === undefined) suite();
else skip(test, 'keys in a PKCS#11 token', NO_SOFTHSM);

function suite(): void {
  const home = process.cwd();
  const directory = tempDir();
  const token = new SoftToken(directory);
  const admin = `[admin]\nlisten_addr = "unix:${directory}/none.sock"\n`;

  for (const type of ['ec:P-256', 'ec:P-384', 'rsa:2048', 'ed25519'] as const) {
    test(`an ${type} key is generated in the token or imported, and signs`, async () => {
      const name = type.replace(':', '-');
      const generated = generateTokenKey(token.uri(name), type);
      assert.equal([generated.type, generated.seed().length], [type, 32]);
      assert.ok(generated.verify(MESSAGE, await generated.signAsync(MESSAGE)));
      const key = generateCaKey(type, randomBytes);
      assert.ok(key.verify(MESSAGE, importTokenKey(token.uri(`${name}-copy`), key).sign(MESSAGE)));
    });
  }

  test('concurrent signatures each belong to their own message', async () => {
    const key = openTokenKey(token.uri('ec-P-256'))!;
    const messages = Array.from({ length: 200 }, (_, index) =>
      Buffer.alloc(1 + 500 * index, index),
    );
    const signatures = await Promise.all(messages.map(key.signAsync));
    assert.ok(messages.every((message, index) => key.verify(message, signatures[index]!)));
  });

  test('an outage is reported, and a probe ends it', async () => {
    const key = openTokenKey(token.uri('ec-P-256'))!;
    token.unplug();
    assert.instance(await failure(key.signAsync(MESSAGE)), SignerUnavailable);
    await key.probe();
    assert.match(key.lastError()!, /^pkcs11:token=test;object=ec-P-256: the token was not found/);
    assert.throws(() => key.sign(MESSAGE), /the token was not found/);
    // An absent token is not an absent key, for which a new CA would be created.
    assert.throws(() => openSigner(token.uri('new'), {}), /the token was not found/);
    token.plugIn();
    await key.probe();
    assert.is(key.lastError(), undefined);
    assert.ok(key.verify(MESSAGE, await key.signAsync(MESSAGE)));
  });

  test('a ping notices an outage, but does not end it', async () => {
    const key = openTokenKey(token.uri('ec-P-384'))!;
    await key.ping();
    assert.is(key.lastError(), undefined);
    token.unplug();
    await key.ping();
    token.plugIn();
    await key.ping();
    assert.match(key.lastError()!, 'no longer in the token');
  });

  test('a token that does not respond in time is abandoned', async () => {
    const impatient = new Token(parseTokenUri(token.uri('ec-P-256')) as TokenUri, 1);
    assert.throws(() => impatient.callSync('publicKey'), /did not respond within/);
    assert.match(String(await failure(impatient.call('publicKey'))), /did not respond within/);
  });

  test('a wrong PIN is sent once, and a corrected file is used at once', () => {
    enter(directory);
    const pinFile = join(directory, 'wrong-pin');
    const open = () => openSigner(token.uri('ed25519', pinFile), {});
    assert.throws(open, /cannot read the password or PIN: .*wrong-pin: no such file/);
    writeFileSync(pinFile, '000000');
    assert.throws(open, /rejected the PIN.*CKR_PIN_INCORRECT/);
    // If the token were asked again, it would not be found.
    token.unplug();
    assert.throws(open, /rejected the PIN/);
    token.plugIn();
    writeFileSync(pinFile, `\ufeff${PIN}\r\n`);
    assert.is(open()?.type, 'ed25519');
  });

  test('a missing module, PIN or key type is reported', () => {
    const uri = token.uri('other');
    assert.throws(
      () => openSigner('pkcs11:object=a?module-path=/none.so', {}),
      /cannot load the PKCS#11 module \/none\.so/,
    );
    assert.throws(() => openSigner(uri.replace(/&pin-source.*/, ''), {}), /needs a PIN/);
    assert.throws(() => generateTokenKey(uri, 'ml-dsa-44'), /not supported in a token/);
  });

  test('a new CA and its root are generated in the token, and renewed there', async () => {
    const keys = `key_file = "${token.uri('issuing')}"\nroot_key_file = "${token.uri('root')}"\n`;
    enter(join(directory, 'new'), { 'akamu.toml': `${admin}[[ca]]\n${keys}` });
    createCas();
    assert.equal(readdirSync('data/ca').sort(), ['cert.pem', 'root.pem']);
    const certificate = (name: string) => new X509Certificate(readFileSync(`data/ca/${name}.pem`));
    const before = certificate('cert');
    const renewed = await runCommand(['ca', 'renew']);
    assert.is(renewed.code, 0, renewed.err);
    assert.is.not(certificate('cert').serialNumber, before.serialNumber);
    assert.ok(certificate('cert').verify(certificate('root').publicKey));
    assert.is((await runCommand(['config', 'check'])).code, 0);
    assert.equal(readdirSync('.').sort(), ['akamu.toml', 'data']);
  });

  test('a key that other tools put in the token needs `ca token`, which keeps its secrets', async () => {
    const key = generateCaKey('ec:P-256', randomBytes);
    const configure = (object: string) =>
      put({ 'akamu.toml': `${admin}[[ca]]\nkey_file = "${token.uri(object)}"` });
    enter(join(directory, 'foreign'), { 'key.pem': key.toPem() });
    token.put('moved', 'key.pem');
    assert.throws(() => openTokenKey(token.uri('moved'))!.seed(), /akamu ca token --import/);
    configure('ec-P-256');
    assert.match((await runCommand(['ca', 'token', '--import', 'key.pem'])).err, 'a different key');
    configure('moved');
    assert.is((await runCommand(['ca', 'token'])).code, 2);
    assert.is((await runCommand(['ca', 'token', '--import', 'key.pem'])).code, 0);
    assert.equal(openTokenKey(token.uri('moved'))!.seed(), key.seed());
    configure('ec-P-384-copy');
    assert.is((await runCommand(['ca', 'token', '--adopt'])).code, 0);
    assert.is(openTokenKey(token.uri('ec-P-384-copy'))!.seed().length, 32);
  });

  test('keys sign that share an ID, need a login each time, or allow only one mechanism', async () => {
    for (const [name, typeAndFlags] of [
      ['card', 'EC:prime256v1 --always-auth'],
      ['twin', 'EC:prime256v1'],
      ['strict', 'rsa:2048 --allowed-mechanisms SHA256-RSA-PKCS'],
    ] as const)
      token.generate(name, '0a1b', typeAndFlags);
    for (const name of ['card', 'twin', 'strict']) {
      const key = openTokenKey(token.uri(name))!;
      const signatures = await Promise.all([MESSAGE, MESSAGE].map(key.signAsync));
      assert.ok(
        signatures.every((each) => key.verify(MESSAGE, each)),
        name,
      );
    }
  });

  test('without a public key object, the public key comes from a signature or a certificate', () => {
    for (const type of ['ec:P-256', 'ec:P-521', 'ed25519'] as const) {
      const [key, name] = [generateCaKey(type, randomBytes), `bare-${type.slice(-3)}`];
      const open = () => openTokenKey(token.uri(name))!;
      enter(directory, { 'key.pem': key.toPem() });
      token.put(name, 'key.pem');
      token.tool(`--delete-object --type pubkey --label ${name}`);
      if (type === 'ed25519') {
        assert.throws(open, /no public key for this key/);
        execFileSync(
          'openssl',
          'req -x509 -key key.pem -subj /CN=CA -outform der -out cert'.split(' '),
        );
        token.tool(`--write-object cert --type cert --label ${name}`);
      }
      assert.equal(open().publicKey.spki, key.publicKey.spki);
    }
  });

  test('no key is generated for a URI that almost matches an existing one', () => {
    token.generate('My-CA', '0c2d');
    for (const name of ['my_ca', 'My-CA;id=%99', 'new;id=%0c%2d', 'new;id=0C2D', '0xc2d']) {
      assert.throws(
        () => generateTokenKey(token.uri(name), 'ec:P-256'),
        /the similar object=My-CA;id=%0c%2d/,
        name,
      );
    }
    assert.ok(generateTokenKey(token.uri('My-CA-2'), 'ec:P-256'));
    assert.not.match(token.tool('--list-objects'), 'akamu test object');
  });

  test('the cluster secret is sealed by the token, but not in a backup', () => {
    const [file, cas] = [join(directory, 'secret.pem'), [{ keyFile: token.uri('issuing') }]];
    const secret = firstSecret(generateCaKey('ed25519', randomBytes));
    writeSecretFile(file, { secret, caKeyIds: [] }, cas);
    assert.throws(() => readSecretFile(file), /sealed by a PKCS#11 token/);
    // It outlives the key.
    const next = [{ keyFile: token.uri('ed25519') }];
    assert.is(readSecretFile(file, next)!.secret.fingerprint, secret.fingerprint);
    const keyPasswordFile = join(directory, 'password');
    writeFileSync(keyPasswordFile, 'the password of the root key');
    assert.match(portableSecretFile(file, [{ ...cas[0]!, keyPasswordFile }])!, 'BEGIN ENCRYPTED');
    writeFileSync(file, portableSecretFile(file, cas)!);
    assert.is(readSecretFile(file)!.secret.fingerprint, secret.fingerprint);
  });

  test.after(() => process.chdir(home));
}

test.run();
