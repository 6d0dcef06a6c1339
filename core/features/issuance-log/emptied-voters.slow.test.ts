// Voters that lose their databases in a cluster of seven.

import { test } from 'uvu';
import { recoversEarlyBatch } from './testing/emptied-voters.ts';

test('all three voters of an early batch lose their databases, and learn it from later members', () => {
  recoversEarlyBatch(3);
});

test.run();
