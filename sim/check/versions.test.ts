import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Fields } from '../../core/crdt/record.ts';
import { convergence } from '../invariant/convergence.ts';
import { SECOND } from '../lib/clock.ts';
import { History, record, stamp } from '../testing/history.ts';

/** n1 writes `first`, which n0 keeps in a later write. Then n1 alone has `second`. */
function reportOf(first: Fields, second?: Fields): readonly string[] {
  const history = new History(convergence());
  history.commit(1, [record('operator/a', first, 'n1.1')], { 'replica/seen/n0.1': '1' });
  history.pass(SECOND);
  history.commit(0, [record('operator/a', first)], { 'replica/seen/n1.1': '2' });
  const last = record('operator/a', second ?? {}, 'n1.1', 2);
  history.commit(1, [last], {}, second ? [] : [last]);
  const { field, values } = history.end()[0]!.difference!;
  return [field, ...values];
}

test('a divergence shows both values, and the write that set each', () => {
  assert.equal(reportOf({ a: 1, b: ['x'], c: 1 }, { a: 1, b: ['x', 'y'] }), [
    'b (also: c)',
    'n0 has ["x"], written by n1 at 0.000s',
    'n1 has ["x", "y"], written by n1 at 1.000s',
  ]);
});

test('a long, nested value is cut down to the part that differs', () => {
  const pad = 'x'.repeat(500);
  const version = (ms: number) => ({ a: { at: stamp(ms), value: { pad, url: pad + ms + pad } } });
  const report = reportOf(version(1), version(2)).join('\n');
  assert.match(report, /^a\.value\.url\nn0 has …x{20}1x{79}…, .*\nn1 has …x{20}2x{79}…, /);
});

test('a missing record, a missing field and a tombstone are named', () => {
  assert.match(reportOf({ a: 1 }).join(), /n0 has {a: 1}.*n1 has no such record$/);
  assert.match(reportOf({ a: 1 }, {}).join(), /n1 has no value, in version n1.1:2 by n1$/);
  const report = reportOf({ a: 1 }, { deleted: { at: stamp(0), value: true } }).join();
  assert.match(report, /^deleted,n0 has a live record.*n1 has a tombstone .* by n1 at 1.000s$/);
});

test.run();
