import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { unusedName } from './output-file.ts';

test('a suggested file name avoids the files of earlier runs', () => {
  const stem = join(tempDir(), 'failure');
  for (const ending of ['.toml', '-2.toml', '-3.toml']) {
    assert.is(unusedName(stem, '.toml'), stem + ending);
    writeFileSync(stem + ending, '');
  }
});

test.run();
