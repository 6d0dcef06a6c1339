// Saving a certificate or a key never destroys a key.

import { randomBytes } from 'node:crypto';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { pendingPath } from '../../../io/files/durable-files.ts';
import { MAX_FILE_BYTES } from '../../../io/files/operator-file.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { saveCertificates, saveKey } from './save.ts';

const KEY = generateCaKey('ec:P-256', randomBytes).toPem();

for (const owner of ['server', 'operator'] as const) {
  test(`the ${owner}'s key file is private, and is never replaced`, () => {
    const file = join(tempDir(), 'key.pem');
    writeFileSync(pendingPath(file), 'left by an interrupted command');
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

test('no file is saved that is too large to be read again', () => {
  const file = join(tempDir(), 'cert.pem');
  const save = (bytes: number) => saveCertificates(file, 'x'.repeat(bytes), 'remedy');
  save(MAX_FILE_BYTES);
  assert.throws(() => save(MAX_FILE_BYTES + 1), /would be larger/);
  assert.is(statSync(file).size, MAX_FILE_BYTES);
});

test.run();
