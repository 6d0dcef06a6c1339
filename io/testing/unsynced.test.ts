// The power-cut check must see each way of syncing a file, or the tests that use it would prove nothing.

import fs from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorCode } from '../../core/lib/errors.ts';
import { syncInode } from '../files/sync.ts';
import { tempDir } from './temp-dir.ts';
import { unsyncedAfter, withDisk } from './unsynced.ts';

type Handle = Awaited<ReturnType<typeof open>>;

const ASYNCHRONOUS: Record<string, (handle: Handle) => Promise<void>> = {
  fsync: ({ fd }) => promisify(fs.fsync)(fd),
  fdatasync: ({ fd }) => promisify(fs.fdatasync)(fd),
  'FileHandle.sync': (handle) => handle.sync(),
  'FileHandle.datasync': (handle) => handle.datasync(),
};
for (const [name, sync] of Object.entries(ASYNCHRONOUS)) {
  test(`${name} saves the content from before the call, once it has succeeded`, async () => {
    const top = tempDir();
    const handle = await open(join(top, 'a'), 'a');
    await withDisk(top, { failing: 1 }, async (disk) => {
      fs.writeSync(handle.fd, 'early');
      assert.is(await sync(handle).catch(errorCode), 'EIO');
      const synced = sync(handle);
      fs.writeSync(handle.fd, ' late');
      assert.equal(disk.afterPowerCut(), { a: '' });
      await synced;
      assert.equal([disk.afterPowerCut(), disk.unsynced()], [{ a: 'early' }, ['a']]);
    }).finally(() => handle.close());
  });
}

test('a name needs a sync of its directory, and content needs one before the rename', async () => {
  const top = tempDir();
  const [pending, file] = [join(top, 'a.new'), join(top, 'a')];
  const unsynced = await unsyncedAfter(top, (midway) => {
    fs.writeFileSync(join(top, 'b'), 'text', { flush: true });
    assert.equal(midway(), ['b']);
    fs.writeFileSync(pending, 'text');
    fs.renameSync(pending, file);
    for (const path of [file, top]) syncInode(path);
  });
  assert.equal(unsynced, ['a (renamed before it was synced)']);
});

test.run();
