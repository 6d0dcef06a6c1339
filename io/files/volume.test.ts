// A call to an isolated directory resolves only once its process has made it, and rejects if it failed.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorCode } from '../../core/lib/errors.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { LOCAL_CALLS, renameDurably, withFile, writeDurably } from './file-calls.ts';
import { isolate, volumeOf } from './volume.ts';

test('the process of a volume reports each write and sync that fails', async () => {
  const directory = tempDir();
  isolate(directory);
  const volume = volumeOf(directory);
  assert.is.not(volume, LOCAL_CALLS);
  const [pending, file] = [join(directory, 'a.new'), join(directory, 'a')];
  await withFile(volume, pending, 'w', (fd) => writeDurably(volume, fd, 'text'));
  await renameDurably(volume, pending, file);
  assert.is(readFileSync(file, 'utf8'), 'text');
  const unopened = 1_000;
  const calls = [
    volume.write(unopened, Buffer.from('text')),
    volume.datasync(unopened),
    volume.sync(unopened),
    volume.rename(pending, file),
  ];
  const codes = await Promise.all(calls.map((call) => call.catch(errorCode)));
  assert.equal(codes, ['EBADF', 'EBADF', 'EBADF', 'ENOENT']);
});

test.run();
