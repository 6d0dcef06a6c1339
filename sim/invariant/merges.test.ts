import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../core/crdt/record.ts';
import { History, record, stamp } from '../testing/history.ts';
import { merges } from './merges.ts';

const [EARLY, LATE] = [0, 1].map((ms) => ({ at: stamp(ms), value: ms }));
const OURS = { status: 'valid', csr: LATE! };
const THEIRS = { status: 'pending', csr: EARLY! };

/** The last line of each finding, when node 0 merges `theirs` into `ours` and stores `result`. */
function merge(key: string, ...[ours, theirs, result]: readonly StoredRecord['fields'][]): string {
  const history = new History(merges());
  history.commit(0, [record(key, ours!)]);
  const page = { records: [[...key.split('/'), 'n1.1', 1, theirs!]] };
  // The merge waits for a load, so it happens in a later step.
  history.step(0, { kind: 'sync-response', from: 'n1', page });
  history.merges(0, [record(key, result!, 'n0.1', 2)]);
  return history.findings.map(({ explanation }) => explanation.at(-1)).join('\n');
}

test('the join takes the greater value of each field', () => {
  assert.is(merge('order/a', OURS, THEIRS, { status: 'valid', csr: EARLY! }), '');
});

test('a join that picks the wrong winner is reported', () => {
  assert.match(merge('order/a', OURS, THEIRS, OURS), "loses the peer's csr");
});

test('a join that invents a value is reported', () => {
  const result = { status: 'valid', csr: { at: stamp(-1), value: 0 } };
  assert.match(merge('order/a', OURS, THEIRS, result), 'csr comes from neither');
});

test('a tombstone wins, and keeps nothing of the live version', () => {
  const [live, gone] = [
    { born: 'n0.1:1', status: 'active' },
    { born: 'n0.1:1', deleted: EARLY! },
  ];
  assert.is(merge('operator/a', live, gone, gone), '');
  assert.match(merge('operator/a', live, gone, live), "loses the peer's deleted");
  assert.match(merge('operator/a', live, gone, { ...live, ...gone }), 'keeps its status');
});

test.run();
