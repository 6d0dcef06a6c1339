// Where `akamu ca sign` takes name constraints from. sign.slow.test.ts has the rest.

import { randomBytes } from 'node:crypto';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../../io/pki/x509/make-csr.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { OpensslPki } from '../../../../tools/rig/openssl-pki.ts';
import { NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import { fixSuite, singleNode } from '../../../testing/fixes.ts';
import type { FileNode } from '../../cluster/testing/file-node.ts';

const test = fixSuite();
const withOpenssl = skipIf(test, NO_OPENSSL);
const KEY = generateCaKey('ec:P-256', randomBytes);

function sign(node: FileNode, ...options: string[]) {
  writeFileSync('sub.csr', makeCsr({ key: KEY, names: [], commonName: 'Mesh' }));
  return node.run('ca', 'sign', 'sub.csr', '--yes', '--json', ...options);
}

async function refused(node: FileNode, ...options: string[]): Promise<void> {
  const { code, out, err } = await sign(node, ...options);
  assert.is(code, 2, out + err);
  assert.match(out + err, '--name-constraints');
}

async function signed(node: FileNode, ...options: string[]) {
  const { code, out, err } = await sign(node, ...options);
  assert.is(code, 0, out + err);
  return JSON.parse(out);
}

test('a CA without constraints needs the option, also for a dry run and a renewal', async () => {
  allowWarnings('it names no CRL', 'the renewal also permits all DNS');
  const node = await (await singleNode('name_constraints = []')).start();
  for (const options of [[], ['--dry-run'], ['--any-uri']]) await refused(node, ...options);
  for (const blank of ['', ' ', ',']) await refused(node, '--name-constraints', blank);
  assert.equal(JSON.parse((await node.run('ca', 'show', '--json')).out).subordinates, []);
  const { serial, nameConstraints } = await signed(node, '--name-constraints', 'mesh.test');
  assert.equal(nameConstraints, ['mesh.test']);
  await refused(node);
  await refused(node, '--replaces', serial);
  assert.equal((await signed(node, '--name-constraints', 'none')).nameConstraints, []);
});

test("the root's constraints are copied, even if the setting no longer has them", async () => {
  allowWarnings('it names no CRL');
  const node = await (await singleNode('name_constraints = ["test", "10.0.0.0/8"]')).start();
  node.edit((text) => text.replace(/name_constraints.*/, ''));
  const { nameConstraints, allowsAnyUri } = await signed(node);
  assert.equal([nameConstraints, allowsAnyUri], [['test', '10.0.0.0/8'], false]);
});

withOpenssl("an intermediate's constraints and a root's exclusions are not enough", async () => {
  const node = await singleNode('name_constraints = []');
  const directory = join(node.data, 'ca');
  mkdirSync(directory, { recursive: true });
  const pki = new OpensslPki(directory);
  const limited = (names: string) => [
    'basicConstraints=critical,CA:TRUE',
    `nameConstraints=critical,${names}`,
  ];
  const root = pki.certify('root', { extensions: limited('excluded;DNS:bank.example') });
  const own = pki.certify('issuing', { by: 'root', extensions: limited('permitted;DNS:test') });
  writeFileSync(pki.path('cert.pem'), own + root);
  cpSync(pki.path('issuing.key'), pki.path('key.pem'));
  await node.start();
  await refused(node, '--root-key', pki.path('root.key'));
});

test.run();
