import { execFileSync } from 'node:child_process';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freeStablePorts } from './ports.ts';

test('another process gets none of our ports, although nothing listens on them', async () => {
  const ours = await freeStablePorts(500);
  const script = `const { freeStablePorts } = await import(process.argv[1]);
    console.log(JSON.stringify(await freeStablePorts(500)));`;
  const args = ['--input-type=module', '-e', script, import.meta.resolve('./ports.ts')];
  const theirs = JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
  assert.is(new Set([...ours, ...theirs]).size, 1000);
});

test.run();
