import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withStub } from '../../io/testing/builtin-stub.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { until } from '../rig/until.ts';
import { succeed } from './program.ts';

test('the time limit also ends the workers of a program', async () => {
  const [started, survived] = [join(tempDir(), 'started'), join(tempDir(), 'survived')];
  const script = '(touch "$0"; sleep 60; touch "$1") & wait';
  let reachLimit!: () => void;
  let outcome!: Promise<string>;
  const capture = (action: () => void) => void (reachLimit = action);
  await withStub(globalThis, 'setTimeout', capture as never, () => {
    outcome = succeed('sh', ['-c', script, started, survived]).catch(String);
  });
  await until(
    () => existsSync(started),
    () => 'the worker must start',
  );
  reachLimit();
  assert.match(await outcome, 'was killed after');
  assert.not.ok(existsSync(survived), 'the worker must end with the program');
});

test.run();
