import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { copyCode } from './broken-build.ts';

test('the copy of a read-only build is writable, and leaves out the private compile cache', () => {
  const build = tempDir();
  const copy = tempDir();
  mkdirSync(join(build, '.compile-cache'));
  writeFileSync(join(build, 'main.js'), '', { mode: 0o444 });
  copyCode(build, copy);
  assert.equal(readdirSync(copy), ['main.js']);
  assert.ok(statSync(join(copy, 'main.js')).mode & 0o200);
});

test.run();
