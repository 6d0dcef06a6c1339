import { fstatSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../testing/temp-dir.ts';
import {
  CHUNK_BYTES,
  chunksOf,
  type FileCalls,
  LOCAL_CALLS,
  sizeOf,
  withFile,
  writeDurably,
} from './file-calls.ts';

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

/** Calls that record the size of each read and write, and each close. */
function recording(events: unknown[]): FileCalls {
  return {
    ...LOCAL_CALLS,
    read: (fd, bytes) => LOCAL_CALLS.read(fd, bytes).finally(() => events.push(bytes)),
    write: async (_, { length }) => void events.push(length),
    close: (fd) => LOCAL_CALLS.close(fd).finally(() => events.push('close')),
  };
}

test('reads and writes stop at their limit, and close the file', async () => {
  const file = join(tempDir(), 'file');
  writeFileSync(file, Buffer.alloc(2 * CHUNK_BYTES));
  const events: unknown[] = [];
  const calls = recording(events);
  for await (const _ of chunksOf(calls, file, CHUNK_BYTES + 1));
  await withFile(calls, file, 'w', (fd) => writeDurably(calls, fd, Buffer.alloc(CHUNK_BYTES)));
  assert.equal(events, [CHUNK_BYTES, 1, 'close', CHUNK_BYTES, 'close']);
  assert.is(await sizeOf(calls, `${file}.missing`), undefined);
  assert.is(await sizeOf(calls, `${file}/below`).catch(({ code }) => code), 'ENOTDIR');
});

test.run();
