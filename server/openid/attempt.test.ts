import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIFETIME_MINUTES, newAttempt, openAttempts, setCookie } from './attempt.ts';

const KEY = new Uint8Array(32);
const COOKIE = { name: 'login', path: '/', isSecure: false };

test('an attempt expires, and neither a later time nor another key yields its state', () => {
  const attempt = newAttempt(KEY, '/admin/ui/audit?text=a.b', 1000);
  const cookie = setCookie(COOKIE, [attempt]);
  assert.equal(openAttempts(KEY, COOKIE, `other=1; ${cookie}`, 2000), [attempt]);
  assert.equal(openAttempts(KEY, COOKIE, cookie, 1000 + LIFETIME_MINUTES * 60_000), []);
  const later = cookie.replace('1000', '1500');
  assert.is.not(openAttempts(KEY, COOKIE, later, 2000)[0]!.state, attempt.state);
  assert.is.not(openAttempts(KEY.with(0, 1), COOKIE, cookie, 2000)[0]!.state, attempt.state);
  assert.is(new Set([attempt.state, attempt.nonce, attempt.verifier]).size, 3);
});

test('a cookie keeps the newest attempts that a browser can store', () => {
  for (const [backLength, kept] of [
    [0, 10],
    [1_000, 2],
    [2_000, 1],
  ] as const) {
    const attempts = Array.from({ length: 12 }, () => newAttempt(KEY, 'a'.repeat(backLength), 0));
    const cookie = setCookie(COOKIE, attempts);
    assert.ok(cookie.length < 4_096);
    assert.equal(openAttempts(KEY, COOKIE, cookie, 0), attempts.slice(0, kept));
  }
});

test('a page to return to is dropped if it would not fit in a cookie', () => {
  const kept = (length: number): number => newAttempt(KEY, 'a'.repeat(length), 0).back.length;
  assert.equal([2_000, 2_001].map(kept), [2_000, 0]);
});

test('the cookie is deleted without an attempt, and is Secure only if it can be', () => {
  assert.match(setCookie(COOKIE, []), /^login=; Max-Age=0;.*Lax$/);
  assert.match(setCookie({ ...COOKIE, isSecure: true }, []), /; Secure$/);
});

test.run();
