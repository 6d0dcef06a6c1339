import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ReportedClocks } from './reported-clocks.ts';

const HOUR_MS = 3_600_000;

test('expiry waits for a peer that has not reported yet or has no estimate', () => {
  const clocks = new ReportedClocks(168 * HOUR_MS);
  clocks.noteExpiryClock('b', 900, HOUR_MS);
  assert.is(clocks.agreedMs(1_000, ['b', 'c'], 2 * HOUR_MS), undefined);
  clocks.noteExpiryClock('c', 0, 2 * HOUR_MS);
  assert.is(clocks.agreedMs(1_000, ['b', 'c'], 2 * HOUR_MS), undefined);
  clocks.noteExpiryClock('c', 800, 3 * HOUR_MS);
  assert.is(clocks.agreedMs(1_000, ['b', 'c'], 3 * HOUR_MS), 800);
});

test('one correct clock keeps all the others from running ahead', () => {
  const clocks = new ReportedClocks(168 * HOUR_MS);
  clocks.noteExpiryClock('b', 9_000_000, 0);
  clocks.noteExpiryClock('c', 1_000, 0);
  assert.is(clocks.agreedMs(9_000_000, ['b', 'c'], HOUR_MS), 1_000);
});

test('expiry stops waiting for a peer that is removed or silent for too long', () => {
  const clocks = new ReportedClocks(168 * HOUR_MS);
  clocks.noteExpiryClock('b', 900, HOUR_MS);
  assert.is(clocks.agreedMs(1_000, ['b', 'c'], 168 * HOUR_MS), undefined);
  clocks.noteExpiryClock('b', 900, 169 * HOUR_MS);
  assert.is(clocks.agreedMs(1_000, ['b', 'c'], 169 * HOUR_MS), 900);
  assert.is(clocks.agreedMs(1_000, ['b', 'c'], 337 * HOUR_MS), 1_000);
  clocks.noteExpiryClock('b', 900, 170 * HOUR_MS);
  assert.is(clocks.agreedMs(1_000, ['c'], 170 * HOUR_MS), 1_000);
});

test('a wall clock counts only if it is recent, and its node is still a member', () => {
  const clocks = new ReportedClocks(HOUR_MS);
  clocks.noteWallClock('b', 900, 10);
  clocks.noteExpiryClock('b', 500, 20);
  assert.is(clocks.wallMsOf('b', 10), 900);
  assert.is(clocks.wallMsOf('b', 11), undefined);
  clocks.prune(new Map());
  assert.is(clocks.wallMsOf('b', 10), undefined);
});

test.run();
