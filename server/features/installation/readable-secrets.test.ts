// Which secret files count as readable by other users.

import { chmodSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { codesOf } from '../../testing/checks.ts';
import { readConfig } from '../../testing/config.ts';
import { readableSecretCheck, readableSecrets } from './readable-secrets.ts';

const check = readableSecretCheck();
const directory = realpathSync(tempDir());
const at = (name: string) => join(directory, name);
const SECRETS = ['ca.key', 'next.key', 'root.key', 'password', 'secret', 'tls.key', 'token'];

function configWith(mode: number) {
  for (const name of [...SECRETS, 'ca.pem', 'tls.pem']) {
    writeFileSync(at(name), 'content');
    chmodSync(at(name), mode);
  }
  const text = `base_url = "https://ca.test"
    [server]
    cluster_secret_file = "${at('secret')}"
    [tls]
    enabled = true
    cert_file = "${at('tls.pem')}"
    key_file = "${at('tls.key')}"
    [notices]
    webhook_url = "https://chat.test"
    webhook_token = { file = "${at('token')}" }
    [[ca]]
    id = "default"
    cert_file = "${at('ca.pem')}"
    key_file = "${at('ca.key')}"
    next_key_files = ["${at('next.key')}"]
    root_key_file = "${at('root.key')}"
    key_password_file = "${at('password')}"`;
  const read = readConfig(text, 'akamu.toml');
  assert.ok(read.ok, JSON.stringify(read));
  return read.config;
}

test('every secret file that all users can read is found, and no certificate', () => {
  const files = readableSecrets(configWith(0o644), undefined).map(({ file }) => file);
  assert.equal(files.sort(), SECRETS.map(at).sort());
});

test("a group may read a secret only if it is one of the server's", () => {
  const config = configWith(0o640);
  const { uid, gid } = statSync(at('ca.key'));
  assert.equal(readableSecrets(config, { uid, gids: [gid] }), []);
  const found = readableSecrets(config, { uid, gids: [gid + 1] }).find(
    ({ file }) => file === at('ca.key'),
  );
  assert.is(found?.command, `chmod go= ${at('ca.key')}`);
});

test('a server that reads as one of the other users keeps every secret but the root key', () => {
  const config = configWith(0o644);
  const server = { uid: statSync(directory).uid + 1, group: 'akamu', gids: [] };
  for (const { file, command } of readableSecrets(config, server)) {
    assert.match(command, file === at('root.key') ? /^chmod go= / : /^chgrp akamu /);
  }
});

test('the finding follows the mode of the file', async () => {
  const config = configWith(0o600);
  chmodSync(at('root.key'), 0o604);
  assert.equal(await codesOf([check], { config }), ['secret-readable']);
  chmodSync(at('root.key'), 0o600);
  assert.equal(await codesOf([check], { config }), []);
});

test.run();
