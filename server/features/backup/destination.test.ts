// A destination that a backup cannot be written to.

import { chmodSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { unprivileged } from '../../../io/testing/unprivileged.ts';
import { readConfig } from '../../testing/config.ts';
import { resolveDestination } from './destination.ts';

test('missing permissions are explained before the backup starts', async () => {
  const read = readConfig('', 'akamu.toml');
  assert.ok(read.ok);
  // TMPDIR may be private to root.
  const directory = tempDir('/tmp');
  const resolve = (name: string) =>
    unprivileged(() => resolveDestination(read.config, join(directory, name), true));
  mkdirSync(join(directory, 'sub'));
  writeFileSync(join(directory, 'old'), 'x', { mode: 0 });
  for (const [mode, name] of [
    [0o555, 'new'],
    [0o333, 'new'],
    [0, 'new'],
    [0, 'sub/new'],
    [0o777, 'old'],
  ] as const) {
    chmodSync(directory, mode);
    assert.match(
      await resolve(name).catch(String),
      /cannot be written \(EACCES\); run this as a user who/,
    );
  }
  await resolve('new');
  assert.equal(readdirSync(directory).sort(), ['old', 'sub']);
});

test.run();
