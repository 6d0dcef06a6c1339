// `akamu init --from` neither overwrites nor weakens a key. takeover.slow.test.ts has other CAs' folders.

import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { useCheapPassphrases } from '../../../../io/testing/cheap-passphrases.ts';
import { withFailingRename } from '../../../../io/testing/failing-rename.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import { createCas, enter, filesIn, put } from '../../../cli/testing/node-directory.ts';
import { parseTable } from '../../../config/edit.ts';
import { tomlOf } from '../../../config/testing/settings.ts';
import { distinct } from '../../../testing/distinct-host.ts';

const OLD = '../old/data/ca';
const FROM = `--from ${OLD} --from-key ${OLD}/key.pem --from-password-file ../old/password`;
const NAME = distinct({
  common_name: 'Name',
  organization: 'Organization',
  organizational_unit: 'Unit',
  country: 'NZ',
  state: 'State',
  locality: 'Locality',
});
const home = process.cwd();
const root = tempDir();

useCheapPassphrases(test);
test.before(() => {
  const names = Object.entries(NAME).map(([key, value]) => [`ca.0.${key}`, value]);
  const config = tomlOf(Object.fromEntries(names), { 'ca.0.key_password_file': 'password' });
  enter(join(root, 'old'), { 'akamu.toml': config, password: 'the old password', short: 'short' });
  createCas();
});
test.after(() => process.chdir(home));

async function init(...options: readonly string[]): Promise<string> {
  const args = ['init', ...FROM.split(' '), '--host', 'ca.corp.test', ...options];
  const { code, err } = await runCommand(args);
  return `${code} ${err}`;
}

test('nothing is written into the old folder, or left after a failure', async () => {
  enter(join(root, 'refused'), { '../busy.toml': '' });
  const before = filesIn(root);
  for (const option of ['--config', '--key-password-file'])
    assert.match(await init(option, `${OLD}/new`), /^1 .*must stay as it is/s);
  assert.match(await init('--key-password-file', '../old/short'), /^1 .*old\/short is too short/s);
  await withFailingRename('../busy.toml', async () => {
    assert.match(await init('--force', '--config', '../busy.toml'), /^1 .*cannot be written/s);
  });
  assert.equal([filesIn(root), readdirSync('.')], [before, []]);
});

test('the key stays encrypted and private, and no CA or database is overwritten', async () => {
  enter(join(root, 'node'));
  assert.match(await init(), /^0 /);
  assert.match(readFileSync('data/ca/key.pem', 'utf8'), 'BEGIN ENCRYPTED PRIVATE KEY');
  assert.is(statSync('data/ca/key.pem').mode & 0o777, 0o600);
  assert.match(await init(), /^1 .*file already exists/);
  assert.match(await init('--force'), /^1 .*already has a CA/);
  renameSync('data/ca', 'data/moved');
  put({ 'data/akamu.db': '' });
  assert.match(await init('--force'), 'already has a CA (data/akamu.db)');
});

test("each part of the old CA's name, and each of its certificates, goes to its own place", async () => {
  enter(join(root, 'named'));
  assert.match(await init(), /^0 /);
  const [ca] = parseTable(readFileSync('akamu.toml', 'utf8'))['ca'] as Record<string, string>[];
  for (const [key, value] of Object.entries(NAME))
    assert.match(ca![key]!, RegExp(`^${value}\\b`), key);
  for (const file of ['cert.pem', 'root.pem']) {
    const first = (folder: string) =>
      new X509Certificate(readFileSync(`${folder}/${file}`)).fingerprint256;
    assert.is(first('data/ca'), first(OLD), file);
  }
});

test.run();
