// Which failures to sync a directory are errors.

import fs from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { throwSystemError, withStub } from '../testing/builtin-stub.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { makeDurable, syncDirectory, syncInode } from './sync.ts';

const failingWith = (code: string, body: () => void) =>
  withStub(fs, 'fsyncSync', () => throwSystemError(code), body);

test('a directory that cannot be synced is tolerated for EINVAL, and for no other error', async () => {
  const directory = tempDir();
  await failingWith('EINVAL', () => syncDirectory(directory));
  for (const code of ['EIO', 'ENOSPC', 'EDQUOT', 'EROFS', 'EACCES', 'EPERM', 'ENOTSUP', 'EBADF'])
    await failingWith(code, () => assert.throws(() => syncDirectory(directory), new RegExp(code)));
  assert.throws(() => syncDirectory(`${directory}/missing`), /ENOENT/);
});

test('a file that cannot be synced is an error, even for EINVAL', async () => {
  const file = `${tempDir()}/backup`;
  fs.writeFileSync(file, '');
  await failingWith('EINVAL', () => assert.throws(() => syncInode(file), /EINVAL/));
});

test('a path that cannot be synced is skipped, but a failing disk or a bug is reported', async () => {
  const directory = tempDir();
  const sync = () => makeDurable(directory);
  await failingWith('EACCES', sync);
  await failingWith('EIO', () => makeDurable('/dev/null'));
  for (const code of ['EIO', 'ENOSPC', 'EDQUOT'])
    await failingWith(code, () => assert.throws(sync, /cannot be synced/));
  await withStub(
    fs,
    'fsyncSync',
    () => JSON.parse(''),
    () => assert.throws(sync, /JSON/),
  );
});

test.run();
