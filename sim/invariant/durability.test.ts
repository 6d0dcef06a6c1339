import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../core/modules.ts';
import { History, status } from '../testing/history.ts';
import { Disk } from '../world/disk.ts';
import { durability } from './durability.ts';

test('a durable record that is missing after a restart is a loss', () => {
  const history = new History(durability());
  history.commit(0, [status('order/a', 'valid')]);
  history.disks[0] = new Disk(SCHEMA);
  history.start(0);
  assert.equal(history.invariants, ['nothing acknowledged is lost']);
  assert.match(history.findings[0]!.explanation.at(-1) ?? '', /but lacks it/);
});

test('a record that has regressed after a restart is a loss', () => {
  const history = new History(durability());
  history.commit(0, [status('order/a', 'valid')]);
  history.disks[0]!.apply({
    records: [status('order/a', 'pending')],
    forget: [],
    metadata: new Map(),
  });
  history.start(0);
  assert.is(history.findings[0]!.difference?.field, 'status');
});

test('at the end every node has to hold what any disk holds', () => {
  const history = new History(durability());
  history.commit(0, [status('certificate/a', 'revoked')]);
  history.commit(1, [status('certificate/a', 'valid')]);
  const [finding, ...others] = history.end();
  assert.equal(finding?.nodes, [1]);
  assert.is(others.length, 0);
});

test('an equal or newer record is not a loss, nor is one that went with a swapped disk', () => {
  const history = new History(durability());
  history.commit(0, [status('order/a', 'pending')]);
  history.commit(0, [status('order/a', 'valid', 'n0.1', 2)]);
  history.commit(1, [status('order/a', 'valid', 'n0.1', 2)]);
  history.start(0);
  history.commit(0, [status('order/b', 'pending', 'n0.1', 3)]);
  history.exchange(0);
  history.start(0);
  history.commit(0, [status('order/a', 'valid', 'n0.1', 2)]);
  assert.equal(history.findings, []);
  assert.equal(history.end(), []);
});

test('a node that expired a record does not need its tombstone, but keeps an existing one', () => {
  const history = new History(durability());
  const fields = { born: 'n0.1:1', deleted: true };
  const deleted = { kind: 'operator', id: 'o', fields, dot: { origin: 'n0.1', seq: 2 } } as const;
  history.commit(0, [deleted]);
  history.commit(1, []);
  assert.equal(history.end(), []);
  history.disks[0] = new Disk(SCHEMA);
  assert.is(history.end().length, 1);
});

test('a record that is removed too early is caught', () => {
  const history = new History(durability());
  history.commit(0, [status('order/o', 'valid')]);
  history.commit(0, [], {}, [{ kind: 'order', id: 'o' }]);
  assert.equal(history.invariants, ['nothing acknowledged is lost']);
});

test.run();
