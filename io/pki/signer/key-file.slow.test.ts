import { createPrivateKey, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../../core/testing/skip.ts';
import { path, succeeds } from '../../../server/features/ca/authority/testing/openssl.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
import { encryptWithPassword } from '../pbes2.ts';
import { toPem } from '../pem.ts';
import { generateCaKey } from '../x509/keys.ts';
import { keyFileText } from './key-file.ts';
import { openSigner } from './open.ts';

const PASSWORD = 'correct horse ünïcode';
const key = generateCaKey('ec:P-256', randomBytes);
const access = { keyPasswordFile: stored('password', `${PASSWORD}\n`) };
const encrypted = stored('encrypted.pem', keyFileText(key, access));

function stored(name: string, content: string | Uint8Array): string {
  writeFileSync(path(name), content);
  return path(name);
}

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

test('require_encrypted_key rejects reading and writing a plain key', () => {
  const plain = stored('plain.pem', key.toPem());
  assert.ok(openSigner(plain, access));
  assert.throws(
    () => openSigner(plain, { ...access, requireEncryptedKey: true }),
    /akamu ca encrypt/,
  );
  assert.throws(() => keyFileText(key, { requireEncryptedKey: true }), /there is no password/);
  assert.throws(() => keyFileText(key, { keyPasswordFile: stored('short', 'abc') }), /too short/);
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

if (NO_OPENSSL === undefined) {
  test("OpenSSL reads our files, which have 600,000 iterations, and we read OpenSSL's", () => {
    const password = `file:${access.keyPasswordFile}`;
    assert.is(succeeds('pkey', '-in', encrypted, '-passin', password), key.toPem());
    assert.match(succeeds('asn1parse', '-in', encrypted), /PBKDF2[\s\S]*INTEGER +:0927C0/);
    for (const options of [[], ['-scrypt'], ['-v2', 'des3']]) {
      const files = ['-in', stored('plain.pem', key.toPem()), '-out', path('theirs.pem')];
      succeeds('pkcs8', '-topk8', ...files, '-passout', password, ...options);
      assert.equal(openSigner(path('theirs.pem'), access)!.seed(), key.seed());
    }
  });

  test('a password file works as it does for OpenSSL and step-ca, and an old cipher is named', () => {
    const files = ['-in', stored('plain.pem', key.toPem()), '-out', path('theirs.pem')];
    const open = (keyPasswordFile: string) => openSigner(path('theirs.pem'), { keyPasswordFile })!;
    for (const text of ['secret\r\n', '\ufeffsecret\r\n', 'x'.repeat(1500), 'secret\n']) {
      succeeds('pkey', '-aes256', ...files, '-passout', `file:${stored('line', text)}`);
      assert.equal(open(path('line')).seed(), key.seed());
    }
    assert.equal(open(stored('spaced', 'secret \t\n')).seed(), key.seed());
    const legacy = ['-provider', 'legacy', '-provider', 'default', '-passout', 'pass:secret'];
    for (const command of ['pkcs8 -topk8 -v1 PBE-MD5-DES', 'pkcs8 -topk8 -v2 rc2', 'ec -des']) {
      succeeds(...command.split(' '), ...legacy, ...files);
      assert.throws(
        () => open(path('line')),
        /unsupported .*convert it with: openssl pkey/,
        command,
      );
    }
  });
} else skip(test, 'exchanging encrypted keys with OpenSSL', NO_OPENSSL);

test.run();
