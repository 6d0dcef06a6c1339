// Creating a CA never leaves its lock behind, and needs a usable root.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../../../io/testing/temp-dir.ts';
import { caPaths } from '../config.ts';
import { CONFIG, certify, NOW, newKey, pemOf, type TestCa } from '../testing/pki.ts';
import { createCa } from './create.ts';

function folderWith(root: TestCa) {
  const folder = tempDir();
  const [keyFile, certFile] = [join(folder, 'key.pem'), join(folder, 'cert.pem')];
  const paths = caPaths({ ...CONFIG, keyFile, certFile });
  writeFileSync(paths.rootKey, root.key.toPem());
  writeFileSync(paths.rootCert, pemOf(root));
  return { paths, files: () => readdirSync(folder).sort() };
}

test('no intermediate is created under an expired root', () => {
  const { paths, files } = folderWith(certify('Root', { notAfterMs: NOW.nowMs }));
  assert.throws(() => createCa(CONFIG, paths, NOW), /root.pem: the certificate expired/);
  assert.equal(files(), ['root-key.pem', 'root.pem']);
});

test("a key in a token gets only a certificate, which a later process's does not replace", () => {
  const { paths, files } = folderWith(certify('Root', { pathLength: 1 }));
  const create = () => createCa(CONFIG, { ...paths, key: 'pkcs11:object=ca' }, NOW, newKey());
  const { created, crls } = create()!;
  assert.match(created!, 'no CRL');
  assert.equal(crls, []);
  const content = readFileSync(paths.cert, 'utf8');
  assert.is(create(), undefined);
  assert.is(readFileSync(paths.cert, 'utf8'), content);
  assert.equal(files(), ['cert.pem', 'root-key.pem', 'root.pem']);
});

test.run();
