import { fstatSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../testing/temp-dir.ts';
import { LOCAL_CALLS } from './file-calls.ts';

const { open, sync } = LOCAL_CALLS;
test.after.each(() => void Object.assign(LOCAL_CALLS, { open, sync }));

test('mkdir syncs exactly the directories that get a new entry', async () => {
  const top = tempDir();
  const synced: number[] = [];
  LOCAL_CALLS.sync = async (fd) => void synced.push(fstatSync(fd).ino);
  await LOCAL_CALLS.mkdir(join(top, 'a/b/'));
  await LOCAL_CALLS.mkdir(join(top, 'a/b'));
  assert.equal(synced, [statSync(join(top, 'a')).ino, statSync(top).ino]);
});

test('mkdir skips a parent that it may not read, but reports a failing disk', async () => {
  const top = tempDir();
  const errorOf = (code: string) => {
    LOCAL_CALLS.open = () => Promise.reject(Object.assign(new Error(code), { code }));
    return LOCAL_CALLS.mkdir(join(top, code)).catch((error) => error.code);
  };
  assert.equal([await errorOf('EACCES'), await errorOf('EIO')], [undefined, 'EIO']);
});

test.run();
