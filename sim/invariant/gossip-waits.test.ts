import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Acknowledgements } from '../../core/gossip/consistency/acknowledgements.ts';
import { patch, UNCHANGED } from '../check/mutant.ts';
import { findingOf } from '../testing/small-run.ts';
import { gossipWaits } from './gossip-waits.ts';

test("a client's barrier may wait for one that a rekey has started", () => {
  const options = {
    clients: 3,
    safetySecs: 20,
    flowsPerHour: 3600,
    pageRecords: 1000,
    secretsPerHour: 3600,
    delayUs: 5000,
  };
  assert.is(findingOf(gossipWaits, UNCHANGED, options, { seed: 4, workload: 'acme' }), '');
});

test('the wait for a push to all peers starts over when the oldest held answer is released', () => {
  const options = {
    nodes: 3,
    clients: 4,
    safetySecs: 10,
    pageRecords: 1000,
    delayUs: 30_000,
    pushDelayMs: 500,
    pushPaceMs: 2000,
    gossipIntervalMs: 5000,
    fanOut: 1,
  };
  assert.is(findingOf(gossipWaits, UNCHANGED, options), '');
});

test('a held answer must not wait for the next push or round', () => {
  const isLate = patch(Acknowledgements, 'flush', (real) => {
    return function flush(this: Acknowledgements, monoMs, out) {
      if (this.nextMonoMs <= monoMs) real.call(this, monoMs, out);
    };
  });
  assert.match(findingOf(gossipWaits, UNCHANGED, {}, { patch: isLate }), 'held write to any peer');
});

test.run();
