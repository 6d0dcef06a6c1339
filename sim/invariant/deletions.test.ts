import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { History, record } from '../testing/history.ts';
import { deletions } from './deletions.ts';

const KEY = { kind: 'operator', id: 'o' };
const LIVE = record('operator/o', { status: 'active' });

test('removing a live record that was never deleted is a violation', () => {
  const history = new History(deletions());
  history.commit(0, [LIVE]);
  history.commit(0, [], {}, [KEY]);
  assert.equal(history.invariants, ['only deleted records are removed']);
});

test('a node may remove a record that another node deleted', () => {
  const history = new History(deletions());
  history.commit(0, [LIVE]);
  history.commit(1, [record('operator/o', { deleted: { at: 'x', value: true } }, 'n1.1', 1)]);
  history.commit(0, [], {}, [KEY]);
  assert.equal(history.invariants, []);
});

test('a node may evict a record that its own disk has lost', () => {
  const history = new History(deletions());
  history.commit(0, [LIVE]);
  history.exchange(0);
  history.commit(0, [], {}, [KEY]);
  assert.equal(history.invariants, []);
});

test.run();
