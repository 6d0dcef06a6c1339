// The queue of the SQLite store, with a fake worker. The slow tests use the real one.

import { test } from 'uvu';
import { SCHEMA } from '../../../core/modules.ts';
import { assertBudgetIsRestored } from '../../testing/budget.ts';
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

test.run();
