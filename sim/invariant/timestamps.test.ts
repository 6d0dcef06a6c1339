import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../../core/lib/limits.ts';
import { History, record, stamp } from '../testing/history.ts';
import { timestamps } from './timestamps.ts';

const EARLY = ['the hybrid logical clock never goes back'];

function stamped(ms: number, node = 'n0') {
  return [record(`order/at${ms}`, { csr: { at: stamp(ms, node), value: 0 } })];
}

test('new timestamps must grow within a process, but an old one may be copied', () => {
  const history = new History(timestamps());
  for (const ms of [5, 7, 5]) history.writes(0, stamped(ms), 1);
  history.start(0);
  history.writes(0, stamped(3), 1);
  assert.equal(history.findings, []);
  history.writes(0, stamped(2), 1);
  assert.equal(history.invariants, EARLY);
});

test('a write must be later than a merged one, unless that is far ahead', () => {
  const invariants = [0, 1].map((beyondMs) => {
    const history = new History(timestamps());
    history.merges(0, stamped(LIMITS.timestampLeadMs + beyondMs, 'n1'));
    history.writes(0, stamped(1), 1);
    return history.invariants;
  });
  assert.equal(invariants, [EARLY, []]);
});

test('a new timestamp must not be minutes ahead of the wall clock', () => {
  const history = new History(timestamps());
  history.writes(0, stamped(120_000), 1);
  assert.equal(history.invariants, ['a new timestamp has the time of the wall clock']);
});

test('a write must not replace a first-writer-wins value from a clock that was ahead', () => {
  const history = new History(timestamps());
  const order = (at: string) => [record('order/a', { csr: { at, value: 0 } })];
  history.merges(0, order(stamp(120_000, 'n1')));
  history.writes(0, order(stamp(1, 'n0')), 1);
  assert.equal(history.invariants, ['a write never replaces a first-writer-wins value']);
});

test.run();
