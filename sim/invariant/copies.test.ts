import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { UNCHANGED } from '../check/mutant.ts';
import { SECOND } from '../lib/clock.ts';
import { findingOf } from '../testing/small-run.ts';
import { copies } from './copies.ts';

test('a peer that restarts may prefer the first copy, also if a second one starts later', () => {
  const options = {
    nodes: 4,
    clients: 0,
    safetySecs: 20,
    gossipIntervalMs: 5000,
    delayUs: 150_000,
    pageRecords: 1000,
  };
  const script = [
    { kind: 'clone', atUs: 3 * SECOND, node: 3, source: 0, downUs: 1 },
    { kind: 'clone', atUs: 4 * SECOND, node: 1, source: 3, downUs: 1.6 * SECOND },
    { kind: 'crash', atUs: 4.5 * SECOND, node: 2, boundary: 0, downUs: 0.3 * SECOND },
  ] as const;
  assert.is(findingOf(copies, UNCHANGED, options, { seed: 16, script, workload: 'acme' }), '');
});

test.run();
