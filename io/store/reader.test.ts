// The queue and the connection of the operators' reader, on a fake database.

import { setImmediate as nextTurn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { assertBudgetIsRestored } from '../testing/budget.ts';
import { withFakeTimers } from '../testing/fake-timers.ts';
import { MAX_WAITING, ReaderOnDemand } from './reader.ts';

test('after any queries, the whole queue is free, and an idle reader closes its connection', () =>
  withFakeTimers((timers) =>
    assertBudgetIsRestored(['time passes', 'outage'], (hold) => {
      let connections = 0;
      let queries = 0;
      let wasInterrupted = false;
      let outages = 0;
      const reader = new ReaderOnDemand(
        'sqlite',
        async () => {
          if (outages-- > 0) throw new Error('unreachable');
          outages = 0;
          connections++;
          const query = async () => {
            queries++;
            await hold().finally(() => queries--);
            return [];
          };
          const close = async (): Promise<void> => {
            connections--;
            wasInterrupted ||= queries > 0;
          };
          return { query, close };
        },
        1_000,
      );
      return {
        limit: MAX_WAITING,
        running: 1,
        refusal: /too many/,
        start: (shape) => {
          if (shape === 'time passes') return timers.fire();
          if (shape === 'outage') outages = 1;
          return reader.rows('SELECT 1');
        },
        assertIdle: async () => {
          outages = 0;
          timers.fire();
          await nextTurn();
          assert.is(connections, 0, 'an idle reader must close its connection');
          assert.not(wasInterrupted, 'a connection must stay open during a query');
        },
      };
    }),
  ));

test('closing ends the connection, and fails waiting and later queries', () =>
  withFakeTimers(async (timers) => {
    let connections = 0;
    const reader = new ReaderOnDemand('sqlite', async () => {
      connections++;
      return { query: async () => [], close: async () => void connections-- };
    });
    const faultOfQuery = () => reader.rows('SELECT 1').catch(({ fault }) => fault);
    await faultOfQuery();
    const waiting = faultOfQuery();
    await reader.close();
    const later = Array.from({ length: 40 }, faultOfQuery);
    assert.equal([...new Set(await Promise.all([waiting, ...later]))], ['closed']);
    assert.equal([connections, timers.pending], [0, 0]);
  }));

test.run();
