import { test } from 'uvu';
import * as assert from 'uvu/assert';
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

test('a write must be later than a merged one, unless that is beyond the tolerance', () => {
  const invariants = [0, 1].map((beyondMs) => {
    const history = new History(timestamps());
    history.merges(0, stamped(history.world.options.clockToleranceSecs * 1000 + beyondMs, 'n1'));
    history.writes(0, stamped(1), 1);
    return history.invariants;
  });
  assert.equal(invariants, [EARLY, []]);
});

test.run();
