// Where a command takes the root key and its password from, if several places have one.

import { generateKeyPairSync } from 'node:crypto';
import { rmSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { subsets } from '../../../../core/testing/combinations.ts';
import { loadKeyFile, PasswordError } from '../../../../io/pki/signer/key-file.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { enter, put } from '../../../cli/testing/node-directory.ts';
import { configWith, type Written } from '../../../config/testing/settings.ts';
import { plainConfig } from '../plain-config.ts';
import { withRootKey } from './renewal.ts';
import type { CaSession } from './session.ts';

const CREDENTIAL = 'credentials/akamu-key-password';
const home = process.cwd();
const credentials = process.env['CREDENTIALS_DIRECTORY'];

test.before(() => {
  enter(tempDir());
  process.env['CREDENTIALS_DIRECTORY'] = 'credentials';
});
test.after(() => {
  process.chdir(home);
  if (credentials === undefined) delete process.env['CREDENTIALS_DIRECTORY'];
  else process.env['CREDENTIALS_DIRECTORY'] = credentials;
});

function session(settings: Written, options: readonly [string, string][]): CaSession {
  const config = configWith(settings);
  const context = { prompt: async () => 'password of prompt' };
  const values = new Map(options);
  return { ca: plainConfig(config, config.ca[0]!), values, context } as unknown as CaSession;
}

test('the root key is the one in --root-key, or else in root_key_file', async () => {
  for (const sources of subsets(['option', 'setting'])) {
    const settings = sources.includes('setting') ? { 'ca.root_key_file': 'setting' } : {};
    const given = session(settings, sources.includes('option') ? [['root-key', 'option']] : []);
    assert.is(await withRootKey(given, (_, file) => file), sources[0] ?? 'data/ca/root-key.pem');
  }
});

test('its password is in the option, or else in the setting or the credential, or else typed', async () => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const files = ['option', 'setting', 'credential'];
  const all = [...files, 'prompt'];
  for (const source of all) {
    const passphrase = `password of ${source}`;
    const pem = privateKey.export({
      type: 'pkcs8',
      format: 'pem',
      cipher: 'aes-256-cbc',
      passphrase,
    });
    put({ [source]: passphrase, [`${source}.pem`]: pem as string });
  }
  for (const sources of subsets(files)) {
    rmSync(CREDENTIAL, { force: true });
    if (sources.includes('credential')) put({ [CREDENTIAL]: 'password of credential' });
    const given = session(
      sources.includes('setting') ? { 'ca.key_password_file': 'setting' } : {},
      sources.includes('option') ? [['root-password-file', 'option']] : [],
    );
    const opened: string[] = [];
    for (const source of all) {
      await withRootKey(given, (ca) => loadKeyFile(`${source}.pem`, ca)).then(
        () => opened.push(source),
        (error) => assert.instance(error, PasswordError),
      );
    }
    const expected = sources[0] === 'option' ? ['option'] : [...sources.slice(0, 1), 'prompt'];
    assert.equal(opened, expected, `with ${sources}`);
  }
});

test.run();
