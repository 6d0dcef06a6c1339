// An answer may stop waiting early for a new peer only if its download is too slow to confirm it.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Acknowledgements } from '../../core/gossip/consistency/acknowledgements.ts';
import { type Patch, patch, UNCHANGED } from '../check/mutant.ts';
import { findingOf } from '../testing/small-run.ts';
import { historyChecker } from './history.ts';

const GIVES_UP = /stops waiting after \d+ ms, although \S+ responds/;
const JOIN = { joins: 1, clients: 4, pageRecords: 2 };
const [FAST_US, SLOW_US] = [10_000, 50_000];

function findingAt(delayUs: number, defect?: Patch): string {
  const checker = () => historyChecker(() => []);
  return findingOf(checker, UNCHANGED, { ...JOIN, delayUs }, { patch: defect });
}

/** The node believes that this many times as much of a download is left. */
function overestimates(factor: number): Patch {
  return patch(Acknowledgements, 'noteSync', (real) => {
    return function (this: Acknowledgements, synced, monoMs, out) {
      const { sent, left } = synced.result.progress ?? {};
      const changed = sent !== undefined && { progress: { sent, left: factor * left! } };
      real.call(this, { ...synced, result: { ...synced.result, ...changed } }, monoMs, out);
    };
  });
}

test('giving up on a short download is a violation', () => {
  assert.match(findingAt(FAST_US, overestimates(1000)), GIVES_UP);
});

test('giving up near the end of a long download is a violation', () => {
  assert.match(findingAt(SLOW_US, overestimates(3)), GIVES_UP);
});

test('the core does neither', () => {
  assert.equal([findingAt(FAST_US), findingAt(SLOW_US)], ['', '']);
});

test.run();
