import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SECOND } from '../lib/clock.ts';
import { History, record, stamp } from '../testing/history.ts';
import { tombstones } from './tombstones.ts';

const UNCOVERED = ['the vector and the GC watermark cover every purged tombstone'];
const FLOOR = { 'replica/floor/n0.1': '1' };

/** Node 0 purges its tombstone this long after the TTL has ended. */
function purge(lateSecs: number, metadata: { [name: string]: string }, born = 'n0.1:1') {
  const history = new History(tombstones());
  const tombstone = record('operator/a', { born, deleted: { at: stamp(0), value: true } });
  history.commit(0, [tombstone]);
  history.pass((history.world.options.tombstoneTtlSecs + lateSecs) * SECOND);
  history.step(0, { kind: 'tick' });
  history.commit(0, [], metadata, [tombstone]);
  return history.invariants;
}

test('a tombstone may be purged once its TTL has ended, and not before', () => {
  assert.equal(purge(0, FLOOR), []);
  assert.equal(purge(-1, FLOOR), ['a tombstone is kept for its TTL']);
});

test('the GC watermark must cover the tombstone, and the vector its creation', () => {
  assert.equal(purge(0, {}), UNCOVERED);
  assert.equal(purge(0, FLOOR, 'n1.1:1'), UNCOVERED);
});

test.run();
