// When the last sync with a peer counts as overdue.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isSyncOverdue } from './sync-overdue.ts';

test('a sync is overdue after four rotations through the peers', () => {
  const overdue = (ms: number | null, fanOut: number): boolean => {
    return isSyncOverdue(ms, 5, { intervalSecs: 15, fanOut });
  };
  assert.equal([overdue(null, 0), overdue(60_000, 0), overdue(60_001, 0)], [false, false, true]);
  assert.equal([overdue(180_000, 2), overdue(180_001, 2)], [false, true]);
});

test.run();
