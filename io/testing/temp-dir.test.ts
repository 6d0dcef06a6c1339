import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from './temp-dir.ts';

const PRELUDE = `
  import { writeFileSync } from 'node:fs';
  import { tempDir } from ${JSON.stringify(new URL('./temp-dir.ts', import.meta.url))};
  const directory = tempDir();
  writeFileSync(directory + '/file', '');
  console.log(directory);
`;

for (const [ending, script, code] of [
  ['a crash', `throw new Error('crash');`, 1],
  ['Ctrl-C', `process.kill(process.pid, 'SIGINT'); setTimeout(() => {}, 60_000);`, 130],
  ['a normal exit', '', 0],
] as const) {
  test(`a directory and its files are removed after ${ending}`, () => {
    const parent = tempDir();
    const args = ['--input-type=module', '--eval', PRELUDE + script];
    const env = { ...process.env, TMPDIR: parent };
    const { status, stdout } = spawnSync(process.execPath, args, { env, encoding: 'utf8' });
    assert.equal([status, dirname(stdout)], [code, parent]);
    assert.equal(readdirSync(parent), []);
  });
}

test.run();
