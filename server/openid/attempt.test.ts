import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIFETIME_MINUTES, newAttempt, resumeAttempt, setCookie } from './attempt.ts';

const KEY = new Uint8Array(32);
const COOKIE = { name: 'login', path: '/', isSecure: false };

test('an attempt expires, and neither a later time nor another key yields its state', () => {
  const attempt = newAttempt(KEY, '/admin/ui/audit?text=a.b', 1000);
  const cookie = setCookie(COOKIE, attempt);
  assert.equal(resumeAttempt(KEY, COOKIE, `other=1; ${cookie}`, 2000), attempt);
  assert.is(resumeAttempt(KEY, COOKIE, cookie, 1000 + LIFETIME_MINUTES * 60_000), undefined);
  assert.is.not(
    resumeAttempt(KEY, COOKIE, cookie.replace('1000', '1500'), 2000)!.state,
    attempt.state,
  );
  assert.is.not(resumeAttempt(KEY.with(0, 1), COOKIE, cookie, 2000)!.state, attempt.state);
  assert.is(new Set([attempt.state, attempt.nonce, attempt.verifier]).size, 3);
});

test('a page to return to is dropped if it would not fit in a cookie', () => {
  const kept = (length: number): number => newAttempt(KEY, 'a'.repeat(length), 0).back.length;
  assert.equal([2_000, 2_001].map(kept), [2_000, 0]);
});

test('the cookie is deleted without an attempt, and is Secure only if it can be', () => {
  assert.match(setCookie(COOKIE), /^login=; Max-Age=0;.*Lax$/);
  assert.match(setCookie({ ...COOKIE, isSecure: true }), /; Secure$/);
});

test.run();
