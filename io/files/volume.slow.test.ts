import { readdirSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorCode, errorMessage } from '../../core/lib/errors.ts';
import { until } from '../../tools/rig/until.ts';
import { FaultyVolume } from '../testing/faulty-volume.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { isolate, volumeOf } from './volume.ts';

let faulty: FaultyVolume;

test.before.each(() => {
  faulty = new FaultyVolume(tempDir());
  isolate(faulty.directory);
});
test.after.each(() => faulty.detach());

test('calls that hang fail, leave the thread pool free, and have no effect later', async () => {
  const { directory } = faulty;
  const volume = volumeOf(directory);
  const create = (name: string) => volume.open(join(directory, name), 'w').catch(errorMessage);
  faulty.hang();
  const calls = [...'abcdefghij'].map(create);
  assert.is(await Promise.race([...calls, stat('.').then(() => 'free')]), 'free');
  assert.equal([...new Set(await Promise.all(calls))], [`${directory} is not responding`]);
  faulty.repair();
  await until(
    () =>
      volumeOf(directory)
        .stat(directory)
        .then(Boolean, () => false),
    () => 'the volume must respond again',
  );
  assert.is(await create('late'), `${directory} is not responding`);
  assert.equal(readdirSync(directory), []);
});

test('slow work that makes progress does not time out, and errors keep their codes', async () => {
  const volume = volumeOf(faulty.directory);
  faulty.slowDown();
  for (const name of 'abcdef')
    assert.is(await volume.stat(join(faulty.directory, name)).catch(errorCode), 'ENOENT');
});

test.run();
