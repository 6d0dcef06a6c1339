import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toPem } from '../../../../io/pki/pem.ts';
import { signCertificate } from '../../../../io/pki/x509/certificate.ts';
import { basicConstraintsCa } from '../../../../io/pki/x509/extensions.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../../io/pki/x509/name.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { readFolder } from './folder.ts';

test('a skipped file may be a CRL by its name or by its content', () => {
  const directory = tempDir();
  writeFileSync(join(directory, 'root.crl'), '-----BEGIN CERTIFICATE-----\nAAAA');
  writeFileSync(join(directory, 'truncated.pem'), '-----BEGIN X509 CRL-----\nAAAA');
  writeFileSync(
    join(directory, 'malformed.pem'),
    '-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----\n',
  );
  writeFileSync(join(directory, 'leaf.pem'), '-----BEGIN CERTIFICATE-----\nAAAA');
  // The directory's random name could contain "crl".
  process.chdir(directory);
  const { skipped, skippedCrls } = readFolder('.', () => {});
  assert.is(skipped.length, 4);
  assert.equal(skippedCrls.map(({ file }) => file).sort(), [
    'malformed.pem',
    'root.crl',
    'truncated.pem',
  ]);
});

test('a key file is matched to the lowest certificate of its bundle, in any order', () => {
  const lowest = caCertificate('CA 3', 'CA 2');
  const parent = caCertificate('CA 2', 'CA 1');
  for (const pem of [lowest.pem + parent.pem, parent.pem + lowest.pem]) {
    const directory = tempDir();
    writeFileSync(join(directory, 'bundle.pem'), pem);
    const { namesakes } = readFolder(directory, () => {});
    assert.ok(namesakes.of(join(directory, 'bundle.key'))?.equals(lowest.spki));
  }
});

/** A scan verifies no signature, so the certificate's own key signs it. */
function caCertificate(subject: string, issuer: string) {
  const key = generateCaKey('ec:P-256', randomBytes);
  const { spki } = key.publicKey;
  const plan = {
    serial: Uint8Array.of(1),
    issuer: encodeName({ commonName: issuer }),
    subject: encodeName({ commonName: subject }),
    notBeforeMs: 0,
    notAfterMs: 1e12,
    spki,
    extensions: [basicConstraintsCa(1)],
  };
  return { spki, pem: toPem('CERTIFICATE', signCertificate(plan, key)) };
}

const cwd = process.cwd();
test.after(() => process.chdir(cwd));

test.run();
