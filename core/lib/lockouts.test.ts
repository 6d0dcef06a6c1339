import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Lockouts } from './lockouts.ts';

const SETTINGS = { maxFailures: 3, durationMs: 1_000 };

test('consecutive failures cause a temporary lockout, after which the count resets', () => {
  const lockouts = new Lockouts();
  const fail = (nowMs: number): boolean => lockouts.failed('jane', SETTINGS, nowMs);
  assert.equal(
    [fail(0), fail(1), lockouts.until('jane', 1), fail(2)],
    [false, false, undefined, true],
  );
  assert.equal([lockouts.until('jane', 1_001), lockouts.until('jane', 1_002)], [1_002, undefined]);
  assert.is(lockouts.until('jill', 3), undefined);
  assert.equal([fail(1_002), fail(1_003)], [false, false]);
  lockouts.succeeded('jane', 1_003);
  assert.equal([fail(1_004), fail(1_005)], [false, false], 'not in a row');
});

test('a valid token does not end the lockout of wrong ones', () => {
  const lockouts = new Lockouts();
  for (const nowMs of [0, 1, 2]) lockouts.failed('jane', SETTINGS, nowMs);
  lockouts.succeeded('jane', 3);
  assert.is(lockouts.until('jane', 3), 1_002);
});

test('with one failure allowed, the first one locks out', () => {
  const lockouts = new Lockouts();
  assert.is(lockouts.failed('jane', { ...SETTINGS, maxFailures: 1 }, 0), true);
});

test.run();
