// Waits that are bounded by a timeout or a signal must leave no timer or listener behind.

import { getEventListeners } from 'node:events';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { assertBudgetIsRestored } from './testing/budget.ts';
import { withFakeTimers } from './testing/fake-timers.ts';
import { unlessAborted, within } from './timeout.ts';

test('work that succeeds, fails or times out leaves no timer and no listener', () =>
  withFakeTimers((timers) =>
    assertBudgetIsRestored(['time passes'], (hold) => {
      const { signal } = new AbortController();
      return {
        limit: Number.POSITIVE_INFINITY,
        start: (shape) =>
          shape === 'plain' ? within(1, unlessAborted(signal, hold())) : timers.fire(),
        assertIdle: () =>
          assert.equal([timers.pending, getEventListeners(signal, 'abort').length], [0, 0]),
      };
    }),
  ));

test.run();
