// The queue of the SQLite store, with a fake worker. The slow tests use the real one.

import { EventEmitter } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import threads from 'node:worker_threads';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { assertBudgetIsRestored } from '../../testing/budget.ts';
import { withStub } from '../../testing/builtin-stub.ts';
import { withFakeWorker } from '../../testing/fake-worker.ts';
import { MAX_WAITING } from '../store.ts';
import { openSqlite } from './sqlite.ts';

test('after any requests, the whole queue is free again', () =>
  assertBudgetIsRestored(
    ['meta'],
    async (hold) => {
      const reply = () =>
        hold().then(
          () => [],
          () => ({ fault: 'failed', detail: 'broken' }),
        );
      const store = await withFakeWorker(reply, () => openSqlite(SCHEMA, 'unused'), {});
      return {
        limit: MAX_WAITING,
        running: 1,
        refusal: /too many/,
        start: (shape) => (shape === 'meta' ? store.meta() : store.check()),
      };
    },
    1,
  ));

for (const event of ['error', 'exit']) {
  test(`after the worker's ${event}, waiting and later requests fail, and closing does not wait`, () => {
    const worker = Object.assign(new EventEmitter(), { postMessage() {} });
    const Worker = new Proxy(threads.Worker, { construct: () => worker });
    return withStub(threads, 'Worker', Worker, async () => {
      const opening = openSqlite(SCHEMA, 'unused');
      worker.emit('message', {});
      const store = await opening;
      const faults: string[] = [];
      const check = () => void store.check().catch(({ fault }) => faults.push(fault));
      check();
      worker.emit(event, new Error('broken'));
      check();
      void store.close().then(() => faults.push('closed'));
      await nextTurn();
      assert.equal(faults.sort(), ['closed', 'failed', 'failed']);
    });
  });
}

test.run();
