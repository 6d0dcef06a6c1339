import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { History, record, stamp, status } from '../testing/history.ts';
import { vector } from './vector.ts';

test('a vector that covers an event without its content is caught', () => {
  const history = new History(vector());
  history.commit(0, [status('order/a', 'pending')]);
  history.commit(0, [status('order/a', 'valid', 'n0.1', 2)]);
  history.commit(1, [status('order/a', 'pending')], { 'replica/seen/n0.1': '2' });
  assert.equal(history.invariants, ['a node has every write that its version vector covers']);
  assert.match(history.findings[0]!.difference!.values[1]!, /has "pending"/);
});

test('a vector that covers a missing record is caught', () => {
  const history = new History(vector());
  history.commit(0, [status('order/a', 'pending')]);
  history.commit(1, [], { 'replica/seen/n0.1': '1' });
  assert.is(history.findings.length, 1);
});

test('holding more than the event is allowed, and each event is checked once', () => {
  const history = new History(vector());
  history.commit(0, [status('order/a', 'pending')]);
  history.commit(1, [status('order/a', 'valid', 'n1.1', 1)], { 'replica/seen/n0.1': '1' });
  history.commit(0, [status('order/b', 'pending', 'n0.1', 2)]);
  history.commit(1, [status('order/b', 'pending', 'n0.1', 2)], { 'replica/seen/n0.1': '2' });
  assert.equal(history.findings, []);
});

test('a deleted record may be missing only if the GC watermark covers its tombstone', () => {
  const counts = [{ 'replica/floor/n0.1': '2' }, {}].map((floor) => {
    const history = new History(vector());
    history.commit(0, [status('operator/a', 'active')]);
    history.commit(0, [
      record('operator/a', { deleted: { at: stamp(0), value: true } }, 'n0.1', 2),
    ]);
    history.commit(1, [], { 'replica/seen/n0.1': '2', ...floor });
    return history.findings.length;
  });
  assert.equal(counts, [0, 1]);
});

test.run();
