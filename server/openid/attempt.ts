// A browser's logins in progress, one for each tab. They live in a cookie, so any node can finish
// them, and no node stores them.
// Invariant: the state, the nonce and the PKCE verifier are MACs of an attempt's whole text, so a
// response fits only the browser that started the login, and only with that text unchanged.

import { createHmac, randomBytes } from 'node:crypto';
import { readCookie } from '../api/cookie.ts';

export interface Attempt {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
  /** The page to return to. */
  readonly back: string;
  /** Its part of the cookie's value. */
  readonly text: string;
}

export interface AttemptCookie {
  readonly name: string;
  readonly path: string;
  readonly isSecure: boolean;
}

export const LIFETIME_MINUTES = 15;
const LIFETIME_SECS = LIFETIME_MINUTES * 60;
/** Browsers drop a cookie of more than 4 KiB. */
const MAX_COOKIE_LENGTH = 3_800;
const MAX_ATTEMPTS = 10;
const MAX_BACK_LENGTH = 2_000;

export function newAttempt(sessionKey: Uint8Array, back: string, nowMs: number): Attempt {
  const path = Buffer.from(back.length > MAX_BACK_LENGTH ? '' : back).toString('base64url');
  return derive(sessionKey, [nowMs, path, randomBytes(32).toString('base64url')].join('.'));
}

/** The value of a Set-Cookie header, with the first attempts that fit. With none, it deletes it. */
export function setCookie(cookie: AttemptCookie, attempts: readonly Attempt[]): string {
  const { name, path, isSecure } = cookie;
  const texts = attempts.slice(0, MAX_ATTEMPTS).map(({ text }) => text);
  while (texts.join('~').length > MAX_COOKIE_LENGTH) texts.pop();
  const value = `${texts.join('~')}; Max-Age=${texts.length > 0 ? LIFETIME_SECS : 0}`;
  // A browser would not send a `Strict` cookie when it returns from the provider.
  return `${name}=${value}; Path=${path}; HttpOnly; SameSite=Lax${isSecure ? '; Secure' : ''}`;
}

/** The attempts in a Cookie header that have not expired, the newest first. */
export function openAttempts(
  sessionKey: Uint8Array,
  { name }: AttemptCookie,
  header: string,
  nowMs: number,
): readonly Attempt[] {
  const texts = (readCookie(header, name) ?? '').split('~', MAX_ATTEMPTS);
  return texts
    .filter((text) => nowMs - Number.parseInt(text, 10) < LIFETIME_SECS * 1000)
    .map((text) => derive(sessionKey, text));
}

function derive(sessionKey: Uint8Array, text: string): Attempt {
  const mac = (purpose: string): string => {
    // Anyone can obtain these MACs, so they must not be valid for a session cookie.
    const key = createHmac('sha256', sessionKey).update(`oidc ${purpose}`).digest();
    return createHmac('sha256', key).update(text).digest('base64url');
  };
  const back = Buffer.from(text.split('.')[1] ?? '', 'base64url').toString();
  return { state: mac('state'), nonce: mac('nonce'), verifier: mac('verifier'), back, text };
}
