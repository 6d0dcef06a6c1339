import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Lease } from '../../core/crdt/lattice.ts';
import { History, record, stamp } from '../testing/history.ts';
import { leaseEpochs } from './lease-epochs.ts';

const HELD: Lease = { epoch: 3, claimedAt: stamp(0), node: 'n0', renewals: 0, released: false };

/** Whether a node may make this change to a lease that node 0 holds. */
function may(node: number, change: Partial<Lease>): boolean {
  const history = new History(leaseEpochs());
  history.merges(node, [record('lease/duty', { claim: HELD })]);
  history.writes(node, [record('lease/duty', { claim: { ...HELD, ...change } })], 1);
  return history.findings.length === 0;
}

test('only the holder renews or releases', () => {
  for (const change of [{ renewals: 1 }, { released: true }]) {
    assert.equal([may(0, change), may(1, change)], [true, false]);
  }
});

test('a claim takes exactly the next epoch, in the name of its writer', () => {
  const allowed = [3, 4, 5].map((epoch) => may(1, { node: 'n1', epoch }));
  assert.equal(allowed, [false, true, false]);
  assert.is(may(1, { epoch: 4 }), false);
  assert.is(may(0, { claimedAt: stamp(-1) }), false);
});

test.run();
