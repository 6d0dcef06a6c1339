// The calls that wait for a volume's process, which is fake here. The slow tests use real ones.

import processes from 'node:child_process';
import { EventEmitter } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Hold } from '../testing/budget.ts';
import { assertBudgetIsRestored, withEntryCount } from '../testing/budget.ts';
import { withStub } from '../testing/builtin-stub.ts';
import { type FakeTimers, withFakeTimers } from '../testing/fake-timers.ts';
import { isolate, volumeOf } from './volume.ts';

function fakeProcess(hold: Hold): EventEmitter {
  const child = new EventEmitter();
  const send = ({ id }: { readonly id: number }): void => {
    hold().then(
      () => child.emit('message', { id }),
      () => child.emit('message', { id, error: { message: 'broken' } }),
    );
  };
  return Object.assign(child, { connected: true, send, kill() {}, unref() {} });
}

test('after any calls, errors, hangs and crashes, no call or timer is left', async () => {
  let child = new EventEmitter();
  let volumes = 0;
  const fork = (() => child) as unknown as typeof processes.fork;
  await withStub(processes, 'fork', fork, () =>
    withFakeTimers((timers) =>
      assertBudgetIsRestored(['hang', 'crash'], (hold) => {
        const open = () => {
          child = fakeProcess(hold);
          const directory = `/unused/${volumes++}`;
          isolate(directory);
          return withEntryCount(() => volumeOf(directory));
        };
        let [calls, entries] = open();
        return {
          limit: Number.POSITIVE_INFINITY,
          start: (shape) => {
            if (shape === 'plain') return calls.sync(1);
            if (shape === 'crash') child.emit('exit', 1, null);
            else for (let tick = 0; tick < 120; tick++) timers.fire();
            // A process that has failed takes no further call.
            [calls, entries] = open();
            return undefined;
          },
          assertIdle: () => assert.equal([entries(), timers.pending], [0, 0]),
        };
      }),
    ),
  );
});

test('a hung process is killed, and replaced only once it has ended and a pause has passed', async () => {
  const signals: unknown[] = [];
  const child = Object.assign(
    fakeProcess(() => new Promise(() => {})),
    { kill: (signal: string) => signals.push(signal) },
  );
  let nowMs = 0;
  const hang = async (timers: FakeTimers) => {
    isolate('/unused/hung');
    const calls = volumeOf('/unused/hung');
    const isReplaced = () => volumeOf('/unused/hung/file') !== calls;
    const failed = calls.sync(1).catch(String);
    const tick = (count: number) => Array.from({ length: count }, () => timers.fire());
    tick(119);
    child.emit('message', 'ready');
    tick(19);
    assert.equal(signals, [], 'the start must not count against the call');
    tick(1);
    assert.equal(signals, ['SIGKILL']);
    assert.match(String(await failed), 'is not responding');
    const later = calls.sync(1).catch(String);
    assert.is(timers.pending, 0, 'a later call must fail at once');
    assert.is(await later, await failed);
    nowMs = 3_000;
    isolate('/unused/hung');
    assert.not(isReplaced());
    nowMs = 2_999;
    child.emit('exit', null, 'SIGKILL');
    assert.not(isReplaced());
    nowMs = 3_000;
    assert.ok(isReplaced());
  };
  await withStub(processes, 'fork', (() => child) as never, () =>
    withStub(
      performance,
      'now',
      () => nowMs,
      () => withFakeTimers(hang),
    ),
  );
});

test('a process that never becomes ready is given up', async () => {
  const child = fakeProcess(() => new Promise(() => {}));
  await withStub(processes, 'fork', (() => child) as never, () =>
    withFakeTimers(async (timers) => {
      isolate('/unused/unready');
      const failed = volumeOf('/unused/unready').sync(1).catch(String);
      for (let tick = 0; tick < 120; tick++) timers.fire();
      assert.match(String(await Promise.race([failed, setImmediate()])), 'is not responding');
    }),
  );
});

test.run();
