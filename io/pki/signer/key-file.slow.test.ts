// Exchanges encrypted keys with OpenSSL, with the real key derivation.

import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../../core/testing/skip.ts';
import { path, succeeds } from '../../../server/ca/testing/openssl.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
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
