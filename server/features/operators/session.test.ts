import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CLOCK_GRACE_MS } from '../../../core/lib/time.ts';
import { readConfig } from '../../testing/config.ts';
import { openSession, sealSession, stateOf } from './session.ts';

const KEY = new Uint8Array(32).fill(7);
const SESSION = { operator: 'jane', mark: 'm', sinceMs: 1_000, loginMs: 1_000, usedMs: 1_000 };
const MINUTE = 60_000;
const TIMES = { lockMs: 15 * MINUTE, ttlMs: 60 * MINUTE };

test('a session that this cluster did not issue is rejected', async () => {
  const sealed = sealSession(KEY, SESSION);
  assert.equal(openSession(KEY, sealed), SESSION);
  assert.is(openSession(new Uint8Array(32), sealed), undefined);
  await fc.assert(
    fc.property(
      fc.nat(sealed.length - 1),
      fc.string({ minLength: 1, maxLength: 1 }),
      (at, sign) => {
        const changed = sealed.slice(0, at) + sign + sealed.slice(at + 1);
        return changed === sealed || openSession(KEY, changed) === undefined;
      },
    ),
    { numRuns: 500 },
  );
  for (const text of ['', '.', 'a.b', 'x'.repeat(9_999)]) {
    assert.is(openSession(KEY, text), undefined);
  }
});

test('an idle session locks and then expires, and an active one expires after a day', () => {
  const at = (idleMs: number, ageMs: number = idleMs): string => {
    const nowMs = SESSION.sinceMs + ageMs;
    return stateOf({ ...SESSION, usedMs: nowMs - idleMs }, TIMES, nowMs);
  };
  assert.equal(
    [at(1.5 * MINUTE - 1), at(1.5 * MINUTE), at(15 * MINUTE), at(60 * MINUTE)],
    ['good', 'aged', 'locked', 'over'],
  );
  assert.is(at(0, 24 * 60 * MINUTE), 'over');
  assert.is(at(-MINUTE, 0), 'good', 'the clock of the node before was fast');
});

test('a session from a clock that was far ahead is over', () => {
  assert.is(stateOf(SESSION, TIMES, SESSION.usedMs - CLOCK_GRACE_MS), 'good');
  assert.is(stateOf(SESSION, TIMES, SESSION.usedMs - CLOCK_GRACE_MS - 1), 'over');
});

test('a session ends after a day, even if the last logout is dated in the future', () => {
  const usedMs = SESSION.loginMs + 24 * 60 * MINUTE;
  assert.is(stateOf({ ...SESSION, sinceMs: 2 ** 40, usedMs }, TIMES, usedMs), 'over');
});

test('a cookie of more than 512 characters is not read', () => {
  const shortest = sealSession(KEY, { ...SESSION, mark: '' }).length;
  const opens = (length: number): boolean =>
    openSession(KEY, sealSession(KEY, { ...SESSION, mark: 'm'.repeat(length - shortest) })) !==
    undefined;
  assert.equal([512, 513].map(opens), [true, false]);
});

test('the settings must let a session lock before it expires', () => {
  const isValid = (lockSecs: number): boolean =>
    readConfig(`[admin]\nsession_ttl_secs = 60\nsession_lock_secs = ${lockSecs}`, 'akamu.toml').ok;
  assert.equal([59, 60].map(isValid), [true, false]);
});

test.run();
