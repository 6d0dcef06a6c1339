// The calls that wait for a volume's process, which is fake here. The slow tests use real ones.

import processes from 'node:child_process';
import { EventEmitter } from 'node:events';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Hold } from '../testing/budget.ts';
import { assertBudgetIsRestored, withEntryCount } from '../testing/budget.ts';
import { withStub } from '../testing/builtin-stub.ts';
import { withFakeTimers } from '../testing/fake-timers.ts';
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

test.run();
