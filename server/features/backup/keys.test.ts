// Which files a node would be missing, given a backup's database and the CA files.

import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CA_ISSUER } from '../../../core/features/ca/records.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { encryptedKeyText, keyFileText } from '../../../io/pki/signer/key-file.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import type { Backup } from '../../../io/store/sql/sqlite-backup.ts';
import { useCheapPassphrases } from '../../../io/testing/cheap-passphrases.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { keyIdsOf } from '../../ca/files/database-match.ts';
import { parseCertificates } from '../../ca/files/read.ts';
import { configAt, createCas, enter } from '../../cli/testing/node-directory.ts';
import type { Config } from '../../config/config.ts';
import { type CaConfig, clusterSecretFile } from '../ca/settings/cas.ts';
import { SECRET_FINGERPRINT } from '../cluster/node-secret.ts';
import { checkKeys } from './keys.ts';

const TOKEN = 'pkcs11:token=a;object=b';
const NEXT = generateCaKey('ec:P-256', randomBytes);
const NO_NEXT_KEY = /^missing the current key of CA default/;
const [FINE, home] = [/^$/, process.cwd()];
let config: Config;
let files: Record<string, string>;

useCheapPassphrases(test);
test.before(() => {
  enter(tempDir(), {
    'akamu.toml': '[[ca]]\nkey_file = "key"\ncert_file = "cert"',
    password: 'a long key password',
  });
  createCas();
  config = configAt();
  const key = readFileSync('key', 'latin1');
  const locked = encryptedKeyText(key, { keyPasswordFile: 'password' });
  files = { key, locked, cert: readFileSync('cert', 'latin1'), next: keyFileText(NEXT, {}) };
});
test.after(() => process.chdir(home));

interface Case {
  readonly ca?: Partial<CaConfig>;
  /** Later keys, each with the fields of its record. */
  readonly later?: readonly object[];
  /** The label of the secret's file, for a database whose secret has been rotated. */
  readonly secret?: string;
}

function laterKey(number: number, { isLocal = true, has = ['distributed'], key = '' } = {}) {
  const local = isLocal && { local: { secretGeneration: 0 } };
  const spec = { ca: 'default', key: key || NEXT.publicKey.spkiHash, number, atMs: 0, ...local };
  const stamped = (value: unknown) => ({ at: 'stamp', value });
  return { made: stamped(spec), ...Object.fromEntries(has.map((name) => [name, stamped(1)])) };
}

async function reportOf({ ca, later = [], secret }: Case): Promise<string> {
  const [keyId] = keyIdsOf(parseCertificates(files['cert']!));
  const backup = {
    meta: async () => [['ca/default', keyId], ...(secret ? [[SECRET_FINGERPRINT, 'other']] : [])],
    select: async ({ kind }: { kind: string }) =>
      (kind === CA_ISSUER.name ? later : []).map((each) => [kind, '', '', 1, JSON.stringify(each)]),
  } as unknown as Backup;
  const changed = { ...config, ca: [{ ...config.ca[0]!, ...ca }] } as Config;
  const read = (path: string) =>
    path === clusterSecretFile(changed) ? toPem(secret!, Uint8Array.of(1)) : files[path];
  const report = await checkKeys(backup, changed, read).catch(String);
  if (typeof report === 'string') return report;
  return Object.entries(report)
    .flatMap(([state, paths]) => paths.map((path: string) => `${state} ${path}`))
    .join();
}

const older = laterKey(1, { key: 'older' });
const CASES: { readonly [title: string]: readonly [Case, RegExp] } = {
  'a key in a token is not opened': [{ ca: { keyFile: TOKEN } }, FINE],
  'an encrypted key is locked without a password': [
    { ca: { keyFile: 'locked' } },
    /^locked locked$/,
  ],
  'and with one that cannot be read': [
    { ca: { keyFile: 'locked', keyPasswordFile: 'absent' } },
    /^locked locked$/,
  ],
  'but not with the password': [{ ca: { keyFile: 'locked', keyPasswordFile: 'password' } }, FINE],
  'the newest key is enough': [
    { later: [laterKey(2), older], ca: { nextKeyFiles: ['next'] } },
    FINE,
  ],
  'no other key replaces it': [
    { later: [laterKey(1)], ca: { nextKeyFiles: ['key', 'absent'] } },
    NO_NEXT_KEY,
  ],
  'a locked key may be the newest': [{ later: [older], ca: { nextKeyFiles: ['locked'] } }, FINE],
  'a withdrawn key is not needed': [
    { later: [laterKey(1, { has: ['distributed', 'withdrawn'] })] },
    FINE,
  ],
  'nor is one that some nodes do not have yet': [{ later: [laterKey(1, { has: [] })] }, FINE],
  'nor is one that the database holds': [{ later: [older, laterKey(2, { isLocal: false })] }, FINE],
  'a secret that a token has sealed is not opened': [
    { secret: 'SEALED AKAMU CLUSTER SECRET' },
    FINE,
  ],
  'nor is an encrypted one without a password': [
    { secret: 'ENCRYPTED AKAMU CLUSTER SECRET' },
    FINE,
  ],
  'with a password, it must open': [
    { secret: 'ENCRYPTED AKAMU CLUSTER SECRET', ca: { keyPasswordFile: 'password' } },
    /cannot be decrypted/,
  ],
};

for (const [title, [input, expected]] of Object.entries(CASES)) {
  test(title, async () => assert.match(await reportOf(input), expected));
}

test.run();
