// Key files with a password. key-file.slow.test.ts exchanges them with OpenSSL.

import crypto, { createPrivateKey, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { path } from '../../../server/ca/testing/openssl.ts';
import { throwSystemError, withStub } from '../../testing/builtin-stub.ts';
import { useCheapPassphrases } from '../../testing/cheap-passphrases.ts';
import { encryptWithPassword } from '../pbes2.ts';
import { fromPem, toPem } from '../pem.ts';
import { generateCaKey } from '../x509/keys.ts';
import { decryptKey, keyFileText } from './key-file.ts';
import { openSigner } from './open.ts';

const PASSWORD = 'correct horse ünïcode';
const key = generateCaKey('ec:P-256', randomBytes);
const access = { keyPasswordFile: stored('password', `${PASSWORD}\n`) };
const encrypted = path('encrypted.pem');

function stored(name: string, content: string | Uint8Array): string {
  writeFileSync(path(name), content);
  return path(name);
}

useCheapPassphrases(test);
test.before(() => writeFileSync(encrypted, keyFileText(key, access)));

test('an encrypted key keeps its derived secrets, including an ML-DSA key', () => {
  assert.equal(openSigner(encrypted, access)!.seed(), key.seed());
  const other = generateCaKey('ml-dsa-44', randomBytes);
  assert.equal(
    openSigner(stored('ml.pem', keyFileText(other, access)), access)!.seed(),
    other.seed(),
  );
});

test('random bytes from a wrong password are reported as a wrong password', () => {
  const der = encryptWithPassword(Buffer.from('----- not DER'), PASSWORD);
  const file = stored('garbled.pem', toPem('ENCRYPTED PRIVATE KEY', der));
  assert.throws(() => openSigner(file, access), /cannot be decrypted with the password/);
});

test('legacy PEM, DER and other ciphers are read, however the files were saved', () => {
  const exported = (options: object): string | Buffer => {
    return createPrivateKey(key.toPem()).export({
      cipher: 'aes-128-cbc',
      passphrase: PASSWORD,
      ...options,
    } as never);
  };
  const legacy = String(exported({ type: 'sec1', format: 'pem' }));
  const keyPasswordFile = stored('utf16', Buffer.from(`\ufeff${PASSWORD}\r\n`, 'utf16le'));
  for (const content of [
    legacy,
    `\ufeff${legacy.replaceAll('\n', '\r\n')}`,
    exported({ type: 'pkcs8', format: 'pem' }),
    exported({ type: 'pkcs8', format: 'der' }),
  ]) {
    assert.equal(openSigner(stored('other', content), { keyPasswordFile })!.seed(), key.seed());
  }
});

test('a missing or wrong password is an error, never a missing key', () => {
  const open = (keyPasswordFile?: string) => () => openSigner(encrypted, { keyPasswordFile });
  assert.throws(open(), /encrypted\.pem: is encrypted; set key_password_file/);
  assert.throws(
    open(path('absent')),
    /encrypted\.pem: cannot read the password.*absent: no such file/,
  );
  assert.throws(open(stored('empty', '\n')), /first line of .*empty is empty/);
  assert.throws(open(stored('wrong', 'wrong')), /cannot be decrypted with the password in .*wrong/);
  assert.is(openSigner(path('absent.pem'), access), undefined);
});

test("OpenSSL's error tells a wrong password from an unsupported cipher or key", async () => {
  const cipher = { cipher: 'aes-128-cbc', passphrase: PASSWORD };
  const pem = createPrivateKey(key.toPem()).export({ type: 'sec1', format: 'pem', ...cipher });
  const decrypt = () => decryptKey('old.pem', String(pem), { password: 'typed' });
  for (const [code, message] of Object.entries({
    ERR_OSSL_BAD_DECRYPT: /cannot be decrypted with the password that you typed/,
    ERR_OSSL_EVP_UNSUPPORTED: /unsupported cipher/,
    ERR_OSSL_UNSUPPORTED: /unsupported key type/,
  })) {
    const failing = () => throwSystemError(code);
    await withStub(crypto, 'createPrivateKey', failing, () => assert.throws(decrypt, message));
  }
});

test('require_encrypted_key rejects reading and writing a plain key', () => {
  const plain = stored('plain.pem', key.toPem());
  assert.ok(openSigner(plain, access));
  assert.throws(
    () => openSigner(plain, { ...access, requireEncryptedKey: true }),
    /akamu ca encrypt/,
  );
  assert.throws(() => keyFileText(key, { requireEncryptedKey: true }), /there is no password/);
  const keyPasswordFile = stored('short', 'elevenchars');
  assert.throws(() => keyFileText(key, { keyPasswordFile }), /in \S+short is too short/);
  assert.throws(
    () => keyFileText(key, { keyPasswordFile, password: 'abc' }),
    /phrase is too short/,
  );
});

test('the systemd credential is the default password', () => {
  stored('akamu-key-password', PASSWORD);
  process.env['CREDENTIALS_DIRECTORY'] = path('');
  try {
    assert.equal(openSigner(encrypted, {})!.seed(), key.seed());
  } finally {
    delete process.env['CREDENTIALS_DIRECTORY'];
  }
});

test('a key is encrypted with 600,000 iterations and a new salt', () => {
  const [first, second] = [1, 2].map(() => {
    const hex = Buffer.from(fromPem(keyFileText(key, access))[0]!.der).toString('hex');
    return /0410(\w{32})02030927c0/.exec(hex)?.[1];
  });
  assert.ok(first);
  assert.is.not(first, second);
});

test.run();
