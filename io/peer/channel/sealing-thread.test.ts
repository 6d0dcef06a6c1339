// The queue of the sealing thread, with a fake worker. The slow tests use the real one.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { assertBudgetIsRestored } from '../../testing/budget.ts';
import { withFakeWorker } from '../../testing/fake-worker.ts';
import { MAX_WAITING, SealingThread } from './sealing-thread.ts';
import type { Task, TaskResult, WorkerStart } from './sealing-worker.ts';

function open(reply: (task: readonly unknown[]) => Promise<TaskResult>): Promise<SealingThread> {
  return withFakeWorker(reply, () => new SealingThread({} as WorkerStart));
}

test('after any tasks, the whole queue is free again', () =>
  assertBudgetIsRestored(
    ['refused'],
    async (hold) => {
      const thread = await open(([, shape]) =>
        hold().then(
          () => (shape === 'refused' ? { refusal: 'size', detail: '' } : { value: 1 }),
          () => ({ failure: 'broken' }),
        ),
      );
      return {
        limit: MAX_WAITING,
        running: 1,
        refusal: /too many concurrent messages/,
        start: (shape) => thread.run(['pack', shape]),
      };
    },
    3,
  ));

test('a full queue still takes changes of the members and the keys', async () => {
  const thread = await open(async ([value]) => ({ value }));
  for (let count = 0; count < MAX_WAITING; count++) void thread.run(['pack', '1']);
  const names = ['members', 'keys'];
  assert.equal(
    await Promise.all(names.map((name) => thread.run([name] as unknown as Task))),
    names,
  );
});

test.run();
