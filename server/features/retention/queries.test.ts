import * as assert from 'uvu/assert';
import {
  certificateOf,
  HOUR,
  NOW,
  onEachDatabase,
} from '../certificates/queries/testing/databases.ts';
import { countPrunable, isWorthPruning } from './queries.ts';

let seq = 0;
const expiring = (count: number, day: number, isRevoked = false) =>
  Array.from({ length: count }, () =>
    certificateOf(++seq, {
      names: ['a.test', 'b.test'],
      from: 24 * (day - 1),
      to: 24 * day,
      isRevoked,
    }),
  );

onEachDatabase('retention', {
  'a certificate that is revoked, or expires at the cutoff, is kept': async ({ reader, write }) => {
    await write(...expiring(2, -2), ...expiring(1, -1), ...expiring(1, -2, true));
    assert.equal(await countPrunable(reader, NOW - 24 * HOUR), { count: 2, isCapped: false });
  },
  'a retention is suggested once history outweighs live data': async ({ reader, write }) => {
    const steps = [
      [9, -89, false],
      [2, -91, false],
      [1, -91, true],
      [3, 1, false],
      [1, -91, true],
      [9, 1, false],
      [2, -91, true],
    ] as const;
    for (const [count, day, expected] of steps) {
      await write(...expiring(count, day));
      assert.is(await isWorthPruning(reader, NOW, { min: 2, max: 5 }), expected, `after ${seq}`);
    }
  },
}).run();
