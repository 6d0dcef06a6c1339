// The command for each kind of owner. server/features/installation/permissions.slow.test.ts runs
// such commands for a real service user.

import { chmodSync, chownSync, realpathSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../core/testing/skip.ts';
import { tempDir } from '../testing/temp-dir.ts';
import {
  type FileUse,
  isSystemGroup,
  permissionAdvice,
  type ServerUser,
} from './permission-advice.ts';

const directory = realpathSync(tempDir());
const file = join(directory, 'key password');
writeFileSync(file, '', { mode: 0o600 });
const { uid, gid } = statSync(file);
const SERVICE = { uid: uid + 1, name: 'akamu', group: 'pki', gids: [gid + 1] };
const rootTest = skipIf(test, uid === 0 ? undefined : 'needs root');

function commandFor(use: FileUse, server: ServerUser, path = file): string {
  return permissionAdvice(path, use, server).command.replaceAll(`'${file}'`, 'FILE');
}

test('the server keeps its access to a secret', () => {
  assert.is(commandFor('secret', SERVICE), 'chgrp pki FILE && chmod g=r,o= FILE');
  assert.is(commandFor('secret', { ...SERVICE, gids: [gid] }), 'chmod g=r,o= FILE');
  assert.is(commandFor('secret', { ...SERVICE, uid }), 'chmod go= FILE');
});

test('the server gets no more access than it needs', () => {
  assert.is(commandFor('unused secret', SERVICE), 'chmod go= FILE');
  assert.is(commandFor('read', SERVICE), 'chgrp pki FILE && chmod g=r FILE');
  assert.is(commandFor('own', SERVICE), 'chown akamu FILE && chmod u+rw FILE');
});

test('for an unknown or dynamic user, the advice says what to check first', () => {
  for (const server of [undefined, { ...SERVICE, uid: 61_184 }, { ...SERVICE, uid: 65_519 }]) {
    assert.match(permissionAdvice(file, 'secret', server).fix, /^make sure/);
  }
});

test('a directory is taken over as a whole, even from its own user', () => {
  for (const server of [SERVICE, { ...SERVICE, uid }])
    assert.match(commandFor('own', server, directory), /^chown -R akamu .* chmod -R u\+rwX /);
});

test('system groups end at 999, and exclude those of people', () => {
  assert.equal([0, 50, 100, 999, 1000].filter(isSystemGroup), [0, 999]);
});

test('a relative path to a link is resolved', () => {
  const link = relative('.', join(directory, 'link'));
  symlinkSync(file, link);
  assert.is(commandFor('secret', { uid }, link), 'chmod go= FILE');
});

rootTest('a file is taken from root or a group of people, but not from another service', () => {
  assert.is(commandFor('secret', { uid: 1 }), 'chown 1 FILE && chmod go= FILE');
  chmodSync(file, 0o644);
  chownSync(file, 0, 33);
  assert.is(commandFor('read', SERVICE), 'setfacl -m u:akamu:r FILE');
  assert.is(commandFor('secret', { uid: 1 }), 'setfacl -m u:1:r,o::- FILE');
  chownSync(file, 33, 100);
  assert.is(commandFor('write', SERVICE), 'setfacl -m u:akamu:rw FILE');
  assert.is(commandFor('secret', SERVICE), 'chgrp pki FILE && chmod g=r,o= FILE');
});

test.run();
