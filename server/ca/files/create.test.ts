// Creating a CA never leaves its lock behind, and needs a usable root.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { caPaths } from '../config.ts';
import { CONFIG, certify, NOW, newKey, pemOf, type TestCa } from '../testing/pki.ts';
import { createCa } from './create.ts';

function folderWith(root: TestCa) {
  const folder = tempDir();
  const [keyFile, certFile] = [join(folder, 'key.pem'), join(folder, 'cert.pem')];
  const config = { ...CONFIG, keyFile, certFile };
  const paths = caPaths(config);
  writeFileSync(paths.rootKey, root.key.toPem());
  writeFileSync(paths.rootCert, pemOf(root));
  return { config, files: () => readdirSync(folder).sort() };
}

test('no intermediate is created under an expired root', () => {
  const { config, files } = folderWith(certify('Root', { notAfterMs: NOW.nowMs }));
  assert.throws(() => createCa(config, NOW), /root.pem: the certificate expired/);
  assert.equal(files(), ['root-key.pem', 'root.pem']);
});

test("a key in a token gets only a certificate, which a later process's does not replace", () => {
  const { config, files } = folderWith(certify('Root', { pathLength: 1 }));
  const create = () => createCa({ ...config, keyFile: 'pkcs11:object=ca' }, NOW, newKey());
  create();
  const content = readFileSync(config.certFile, 'utf8');
  assert.not.match(content, 'CRL', "another tool's root must not get an empty CRL");
  assert.throws(create, /another process has just created/);
  assert.is(readFileSync(config.certFile, 'utf8'), content);
  assert.equal(files(), ['cert.pem', 'root-key.pem', 'root.pem']);
});

test.run();
