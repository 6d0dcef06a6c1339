import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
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

const cwd = process.cwd();
test.after(() => process.chdir(cwd));

test.run();
