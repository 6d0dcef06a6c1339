// The files that a command writes or relies on must be on disk when it returns.

import { mkdirSync, readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { createNodeDirectory } from '../../../io/files/ownership.ts';
import { readPassphrase } from '../../../io/files/passphrase.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { unsyncedAfter, withDisk } from '../../../io/testing/unsynced.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { caPaths } from '../../ca/config.ts';
import { loadIfPresent } from '../../ca/files/open.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { configAt, createCas, enter, put } from '../../cli/testing/node-directory.ts';
import { openStore } from '../../node/store.ts';
import { PENDING_EXPORTS_NAME } from '../ca/key-export.ts';

const before = process.cwd();
test.before.each(() => enter(tempDir()));
test.after.each(() => process.chdir(before));

const WRITERS = {
  'a new config file and CA': async () => {
    assert.is((await runCommand(['init', '--host', 'localhost'])).code, 0);
    createCas();
  },
  'a new directory': () => createNodeDirectory('a/b'),
};
for (const [name, write] of Object.entries(WRITERS)) {
  test(`${name} must be synced`, async () => assert.equal(await unsyncedAfter('.', write), []));
}

test('a new directory does not wait for the directories above its parent', async () => {
  const unsynced = await unsyncedAfter('.', () => {
    mkdirSync('a');
    createNodeDirectory('a/b/c');
  });
  assert.equal(unsynced, ['a']);
});

test("the operator's password is on disk by the time the first key is encrypted", async () => {
  put({ 'akamu.toml': '' });
  createCas();
  put({ 'akamu.toml': '[ca]\nkey_password_file = "secrets/password"\n' });
  const steps: string[][] = [];
  await unsyncedAfter('.', (unsynced) => {
    put({ 'secrets/password': 'a long enough password' });
    return runCommand(['ca', 'encrypt'], { print: () => void steps.push(unsynced()) });
  });
  assert.equal(steps.slice(0, 2), [[], []]);
});

test('a restore syncs the files that the operator has just put in place', async () => {
  allowWarnings('this host has no journal of this');
  put({ 'akamu.toml': '' });
  createCas();
  const store = await openStore(SCHEMA, configAt().database, { mustExist: false });
  await store.close();
  assert.is((await runCommand(['backup', 'backup'])).code, 0);
  const key = readFileSync('data/ca/key.pem', 'utf8');
  const unsynced = await unsyncedAfter('data/ca', async () => {
    put({ 'data/ca/key.pem': `${key}\n` });
    assert.is((await runCommand(['restore', 'backup', '--force'])).code, 0);
  });
  assert.equal(unsynced, []);
});

test('a backup is on disk with its time, and with the note that the keys were exported', async () => {
  put({
    'akamu.toml': `[admin]\nlisten_addr = "unix:${process.cwd()}/none.sock"\n`,
    passphrase: 'a long enough one',
  });
  createCas();
  const store = await openStore(SCHEMA, configAt().database, { mustExist: false });
  await store.close();
  await withDisk('.', { databases: /\.db/ }, async (disk) => {
    const { code, err } = await runCommand(['backup', 'backup', '--ca-files', 'passphrase']);
    assert.is(code, 0, err);
    assert.equal(disk.unsynced(), []);
    assert.match(disk.afterPowerCut()[`data/ca/${PENDING_EXPORTS_NAME}`]!, '"to":"backup"');
  });
});

test('a CA key that the operator has just put in place is synced before it is used', async () => {
  put({ 'akamu.toml': '' });
  createCas();
  const unsynced = await unsyncedAfter('.', () => {
    put({ 'data/ca/key.pem': `${readFileSync('data/ca/key.pem', 'utf8')}\n` });
    loadIfPresent(caPaths(configAt().ca[0]!), Date.now());
  });
  assert.equal(unsynced, []);
});

test('a PIN is synced again only if it has changed', async () => {
  const read = (pin: string) =>
    unsyncedAfter('.', () => {
      put({ pin });
      readPassphrase('pin');
    });
  assert.equal([await read('1'), await read('1\n'), await read('2')], [[], ['pin'], []]);
});

test.run();
