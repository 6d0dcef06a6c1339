import { fstatSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../testing/temp-dir.ts';
import { LOCAL_CALLS } from './file-calls.ts';

const { sync } = LOCAL_CALLS;
test.after(() => void Object.assign(LOCAL_CALLS, { sync }));

test('mkdir syncs exactly the directories that get a new entry', async () => {
  const top = tempDir();
  const synced: number[] = [];
  LOCAL_CALLS.sync = async (fd) => void synced.push(fstatSync(fd).ino);
  await LOCAL_CALLS.mkdir(join(top, 'a/b/'));
  await LOCAL_CALLS.mkdir(join(top, 'a/b'));
  assert.equal(synced, [statSync(join(top, 'a')).ino, statSync(top).ino]);
});

test.run();
