import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../../core/lib/limits.ts';
import { EPOCH_MS, MS } from '../lib/clock.ts';
import { History, record, status } from '../testing/history.ts';

const PENDING = status('order/o', 'pending');
const VALID = status('order/o', 'valid', 'n0.1', 2);

function start() {
  const history = new History({ name: 'none', watches: [], observe: () => undefined }, 3);
  return { history, ledger: history.world.ledger };
}

test('a disk holds a write from the time that it stores that version or a later one', () => {
  const { history, ledger } = start();
  history.commit(0, [PENDING]);
  const { nowUs } = history.world;
  history.commit(1, [VALID]);
  const found = [ledger.holders(PENDING, nowUs), ledger.holders(PENDING), ledger.holders(VALID)];
  assert.equal(
    found.map((volumes) => volumes.map(({ node }) => node)),
    [[0], [0, 1], [1]],
  );
});

test('a write is lost only with the last disk that holds it', () => {
  const { history, ledger } = start();
  history.commit(0, [PENDING, VALID]);
  history.commit(1, [VALID]);
  history.exchange(0, [PENDING]);
  assert.not(ledger.mayLack(2, VALID));
  history.exchange(1);
  assert.ok(ledger.mayLack(2, VALID));
  assert.not(ledger.mayLack(2, PENDING));
});

test('a damaged row may be missing, but not where it has to be repaired', () => {
  const { history, ledger } = start();
  history.commit(0, [VALID]);
  history.commit(1, [VALID]);
  history.exchange(0, [], 'damaged');
  assert.ok(ledger.mayLack(0, VALID));
  assert.not(ledger.mayLack(0, VALID, { isOnDisk: true }));
});

test('damage excuses nothing once all disks have the row, until another disk is replaced', () => {
  const { history, ledger } = start();
  for (const node of [0, 1]) history.commit(node, [VALID]);
  history.exchange(0, [], 'damaged');
  history.commit(0, [VALID]);
  assert.ok(ledger.mayLack(2, VALID));
  history.commit(2, [VALID]);
  assert.not(ledger.mayLack(2, VALID));
  history.exchange(0, [], 'restored');
  assert.ok(ledger.mayLack(0, VALID));
});

test('a record may be swept once its retention has ended', () => {
  const { history, ledger } = start();
  const order = record('order/o', { made: { at: 'x', value: { expiresMs: EPOCH_MS } } });
  history.pass((LIMITS.expiredRetentionMs - 1) * MS);
  assert.not(ledger.mayLack(0, order));
  history.pass(MS);
  assert.ok(ledger.mayLack(0, order));
});

test.run();
