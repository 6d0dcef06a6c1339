// Copies of keys: none in the database that is weaker than its file, and none in a certificate file.

import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { encryptWithPassword } from '../../../io/pki/pbes2.ts';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { firstSecret } from '../../ca/files/cluster-secret-file.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import { configAt, createCas, enter, put } from '../../cli/testing/node-directory.ts';
import { loadConfig } from '../../testing/config.ts';
import { invitationContent } from '../cluster/setup/invitation.ts';
import { localCopies } from './key-copies.ts';
import { weakerProtection } from './key-protection.ts';
import { plainConfig } from './plain-config.ts';
import { decodeMetadata } from './stored-format.ts';

const home = process.cwd();
const directory = tempDir();
const read = (file: string): string => readFileSync(file, 'utf8');

test.after(() => process.chdir(home));

test("no copy of an encrypted key is stored if another CA's key or password would open it", () => {
  const prod = '[[ca]]\nid = "prod"\nkey_file = "prod/key.pem"\ncert_file = "prod/cert.pem"\n';
  enter(join(directory, 'two'), {
    'akamu.toml': `[[ca]]\nis_default = true\n${prod}`,
    a: 'a',
    b: 'b',
  });
  const config = configAt();
  const caContext = { nowMs: Date.now(), random: randomBytes };
  const authorities = new Map(
    config.ca.map((ca) => [ca.id, openCa(plainConfig(config, ca), caContext)]),
  );
  const derived = firstSecret(authorities.get('default')!.issuer.key);
  const outcome = (passwords: readonly (string | undefined)[], secret = derived) => {
    const cas = config.ca.map((ca, index) => ({ ...ca, keyPasswordFile: passwords[index] }));
    const { key } = decodeMetadata(localCopies(cas, authorities, secret)).keyCopy('prod')!;
    return key === undefined ? weakerProtection(cas, 'prod', secret)!.message : 'copied';
  };
  assert.is(outcome([]), 'copied');
  assert.match(outcome([undefined, 'b']), 'unencrypted key of CA default');
  assert.match(outcome(['b', 'b']), 'unencrypted key of CA default');
  assert.is(outcome([undefined, 'b'], derived.rotate(randomBytes(32))), 'copied');

  const encrypted = encryptWithPassword(fromPem(read('data/ca/key.pem'))[0]!.der, 'a', 1);
  put({ 'data/ca/key.pem': toPem('ENCRYPTED PRIVATE KEY', encrypted) });
  assert.match(outcome(['a', 'b']), 'password of CA default');
  assert.is(outcome(['a', 'a']), 'copied');
});

test('a key in a certificate file stays out of an invitation', () => {
  const text = '[tls.client_auth]\nca_files = ["data/ca/root.pem"]\n';
  enter(join(directory, 'combined'), { 'akamu.toml': text });
  createCas();
  const [root, key, cert] = ['root', 'key', 'cert'].map((name) => read(`data/ca/${name}.pem`));
  for (const name of ['root', 'cert'])
    appendFileSync(`data/ca/${name}.pem`, read('data/ca/root-key.pem'));
  const loaded = loadConfig('akamu.toml');
  assert.ok(loaded.ok);
  assert.equal(
    invitationContent(loaded).files.map(({ content }) => atob(content)),
    [root, key, cert, root],
  );
});

test('an invitation lists a next key that does not exist yet', () => {
  enter(join(directory, 'next'), { 'akamu.toml': '[[ca]]\nnext_key_files = ["/keys/2.pem"]\n' });
  createCas();
  const loaded = loadConfig('akamu.toml');
  assert.ok(loaded.ok);
  assert.match(invitationContent(loaded).settings, /next_key_files = .*"data\/2\.pem"/);
});

test('the root key cannot be a next key, which invitations carry', () => {
  enter(join(directory, 'root'), {
    'akamu.toml': '[[ca]]\nnext_key_files = ["data/ca/root-key.pem"]\n',
  });
  const loaded = loadConfig('akamu.toml');
  assert.not(loaded.ok);
  assert.match(JSON.stringify(loaded), 'root_key_file');
});

test.run();
