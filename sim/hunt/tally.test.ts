import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Tally } from './tally.ts';

test('failures are grouped by cause, and the first sets the exit code', () => {
  const tally = new Tally();
  const isNew = ['a', 'b', 'a'].map((cause, seed) => {
    const failure = { cause, code: 4 - seed, canShrink: true };
    return tally.add({ seed, outcome: 'safety', events: 1, probes: [], failure });
  });
  assert.equal(isNew, [true, true, false]);
  assert.equal(tally.failures.get('a'), { count: 2, first: [0, 2] });
  assert.is(tally.code, 4);
});

test('probes are listed rarest first, each with its shortest run', () => {
  const tally = new Tally();
  tally.add({ seed: 1, outcome: 'capped', events: 90, probes: ['common', 'rare'] });
  tally.add({ seed: 2, outcome: 'pass', events: 10, probes: ['common'] });
  tally.add({ seed: 3, outcome: 'pass', events: 50, probes: ['common'] });
  assert.equal(tally.reached(), [
    { name: 'rare', runs: 1, seed: 1, events: 90 },
    { name: 'common', runs: 3, seed: 2, events: 10 },
  ]);
  assert.equal(tally.neverReached(['rare', 'never']), ['never']);
});

test.run();
