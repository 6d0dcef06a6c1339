import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { History, status } from '../testing/history.ts';
import { dots } from './dots.ts';

test('one dot with two contents is caught, whichever nodes hold them', () => {
  const history = new History(dots());
  history.commit(0, [status('order/a', 'pending')]);
  history.commit(1, [status('order/b', 'pending', 'n0.1', 1)]);
  assert.equal(history.invariants, ['no dot is used twice']);
});

test('a restored node that reuses sequence numbers that a peer has seen is caught', () => {
  const history = new History(dots());
  history.commit(0, [status('order/a', 'pending')]);
  history.commit(1, [status('order/a', 'pending')], { 'replica/seen/n0.1': '1' });
  history.exchange(0);
  history.commit(0, [status('order/b', 'pending')]);
  assert.equal(history.invariants, ['no dot is used twice']);
});

test('a skipped sequence number is caught', () => {
  const history = new History(dots());
  history.commit(0, [status('order/a', 'pending')]);
  history.commit(0, [status('order/b', 'pending', 'n0.1', 3)]);
  assert.equal(history.invariants, ['sequence numbers have no gaps']);
});

test('copies are allowed, and sequence numbers that no peer has seen may be reused', () => {
  const history = new History(dots());
  history.commit(0, [status('order/a', 'pending')]);
  history.commit(1, [status('order/a', 'pending')]);
  history.exchange(1);
  history.exchange(0);
  history.commit(0, [status('order/b', 'pending')]);
  assert.equal(history.findings, []);
});

test.run();
