// Saving a certificate or a key never destroys a key.

import { randomBytes } from 'node:crypto';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromPem } from '../../../../../io/pki/pem.ts';
import { generateCaKey } from '../../../../../io/pki/x509/keys.ts';
import { tempDir } from '../../../../../io/testing/temp-dir.ts';
import { saveCertificates, saveKey } from './save.ts';

const KEY = generateCaKey('ec:P-256', randomBytes).toPem();

for (const owner of ['server', 'operator'] as const) {
  test(`the ${owner}'s key file is private, and is never replaced`, () => {
    const file = join(tempDir(), 'key.pem');
    saveKey(file, KEY, owner, 'remedy');
    assert.is(statSync(file).mode & 0o777, 0o600);
    assert.throws(() => saveKey(file, 'another key', owner, 'remedy'), /it exists/);
    assert.is(readFileSync(file, 'utf8'), KEY);
  });
}

test("a key in the certificates' file is kept, or else the file is left alone", () => {
  const file = join(tempDir(), 'both');
  writeFileSync(file, KEY);
  saveCertificates(file, 'certificates', 'remedy');
  assert.match(readFileSync(file, 'utf8'), KEY.trim());
  const { der } = fromPem(KEY)[0]!;
  writeFileSync(file, der);
  assert.throws(() => saveCertificates(file, 'certificates', 'remedy'), /key in DER format/);
  assert.ok(readFileSync(file).equals(der));
});

test.run();
