import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';

const MAIN = fileURLToPath(new URL('./main.ts', import.meta.url));

function mutate(...args: string[]) {
  return spawnSync(process.execPath, [MAIN, '--jobs', '1', ...args], { encoding: 'utf8' });
}

test('it scores a sample, and lists each survivor with its line', () => {
  const { status, stdout, stderr } = mutate('core/crdt', '--seeds', '1', '--mutants', '12');
  assert.is(status, 0, stderr);
  const [, ...counts] = /^core\/crdt +12 +(\d+) +(\d+) +(\d+) +\d+%$/m.exec(stdout)!;
  const [caught, passed, unreached] = counts.map(Number) as [number, number, number];
  assert.ok(caught > 0 && caught < 12, stdout);
  assert.is(caught + passed + unreached, 12);
  assert.is(stdout.match(/^core\/crdt\/\S+\.ts:\d+ (?:negate|drop|shift) /gm)!.length, 12 - caught);
});

test('a test of the shell catches a mutant in a process that it has started', () => {
  const file = 'io/store/sql/sqlite-reader-process.ts';
  const lines = readFileSync(file, 'utf8').split('\n');
  const line = lines.findIndex((text) => text.includes('database ??= open(file)')) + 1;
  const { status, stdout, stderr } = mutate(`${file}:${line}`, '--verbose');
  assert.is(status, 0, stderr);
  assert.match(stdout, /^ +io\/store\/sql\/\S+\.test\.ts: /m);
  assert.match(stdout, /^io\/store +1 +1 +0 +0 +100%$/m);
});

test('a path without code is an error', () => {
  for (const path of ['core/crdt/merge.test.ts', 'io/store/testing', 'docs']) {
    const { status, stderr } = mutate(path);
    assert.is(status, 1);
    assert.match(stderr, `${path} has nothing to mutate`);
  }
});

test.run();
