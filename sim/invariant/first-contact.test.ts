import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { History } from '../testing/history.ts';
import { firstContact } from './first-contact.ts';

/** Node 0 has ten events when node 1 starts on an empty disk and then sees this many. */
function joined(seen: number): History {
  const history = new History(firstContact());
  history.metadata(0, { 'replica/seq': '10', 'replica/established': '1' });
  history.exchange(1);
  history.start(1);
  history.commit(1, [], { 'replica/seen/n0.1': String(seen) });
  return history;
}

test('a new node that serves before catching up is caught', () => {
  const history = joined(9);
  history.commit(1, [], { 'replica/established': '1' });
  assert.equal(history.invariants, ['a new node serves only after its initial sync']);
});

test('a new node that has caught up with one peer may serve', () => {
  const history = joined(10);
  history.commit(1, [], { 'replica/established': '1' });
  assert.equal(history.invariants, []);
});

test('a new node may serve once an operator has told it to stop waiting', () => {
  const history = joined(9);
  history.step(1, { kind: 'command', request: 1, command: { kind: 'stop-waiting' } });
  history.commit(1, [], { 'replica/established': '1' });
  assert.equal(history.invariants, []);
});

test('a restart neither raises nor lowers what a new node must have', () => {
  for (const seen of [9, 10]) {
    const history = joined(seen);
    history.commit(0, [], { 'replica/seq': '20' });
    history.start(1);
    history.commit(1, [], { 'replica/established': '1' });
    assert.is(history.invariants.length, seen < 10 ? 1 : 0);
  }
});

test("data on a peer's swapped-out disk is not waited for", () => {
  const history = joined(9);
  history.exchange(0);
  history.commit(1, [], { 'replica/established': '1' });
  assert.equal(history.invariants, []);
});

test('data on a peer that the operator has unlisted is not waited for', () => {
  const history = joined(9);
  history.unlisted.add(0);
  history.commit(1, [], { 'replica/established': '1' });
  assert.equal(history.invariants, []);
});

test.run();
