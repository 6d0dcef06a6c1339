import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromBase64Url, toBase64Url } from '../../../lib/bytes.ts';
import { PRIMITIVES } from '../../../testing/rig.ts';
import type { NonceIdentity } from '../app.ts';
import { NonceBook } from './nonce.ts';

const HOUR_MS = 3_600_000;
const IDENTITY: NonceIdentity = {
  issuer: Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8),
  boot: Uint8Array.of(9, 9, 9, 9),
  key: new Uint8Array(32).fill(7),
};

function book(change: Partial<NonceIdentity> = {}, window = 64): NonceBook {
  return new NonceBook({ ...IDENTITY, ...change }, PRIMITIVES, window, HOUR_MS);
}

function refused(nonces: NonceBook, nonce: string, reason: RegExp, monoMs = 0): void {
  const reading = nonces.read(nonce, monoMs);
  assert.not(reading.ok, `${nonce} was accepted`);
  if (!reading.ok) assert.match(reading.reason, reason);
}

function spend(nonces: NonceBook, nonce: string): void {
  const reading = nonces.read(nonce, 0);
  assert.ok(reading.ok, JSON.stringify(reading));
  if (reading.ok) nonces.spend(reading.counter);
}

test('invalid parameters for a nonce book fail an assertion', () => {
  assert.throws(() => book({}, 63), /multiple of 8/);
  assert.throws(() => book({ issuer: new Uint8Array(7) }), /8 bytes/);
  assert.throws(() => book({ boot: new Uint8Array(8) }), /4 bytes/);
});

test('RFC 8555 §6.5: a nonce that we did not issue is rejected', () => {
  const nonces = book();
  const real = nonces.issue(0);
  for (const text of ['', 'A', 'AAAA', real.slice(4), `${real}AAAA`, `${real}=`, 'A'.repeat(60)]) {
    refused(nonces, text, /not issued by this server/);
  }
  refused(nonces, 'x'.repeat(60_000), /not issued by this server/);
});

test('a nonce with any one bit flipped is refused', () => {
  const nonces = book();
  const bytes = fromBase64Url(nonces.issue(0))!;
  for (let bit = 0; bit < bytes.length * 8; bit++) {
    const turned = Uint8Array.from(bytes, (byte, i) => {
      return i === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte;
    });
    refused(nonces, toBase64Url(turned), /not issued by this server/);
  }
});

test('a nonce from another key, another node or an earlier process is rejected', () => {
  const nonce = book().issue(0);
  refused(book({ key: new Uint8Array(32) }), nonce, /not issued by this server/);
  refused(book({ issuer: new Uint8Array(8) }), nonce, /node that issued/);
  refused(book({ boot: new Uint8Array(4) }), nonce, /before the server restarted/);
});

test('RFC 8555 §6.5: a nonce is single-use', () => {
  const nonces = book();
  const nonce = nonces.issue(0);
  spend(nonces, nonce);
  refused(nonces, nonce, /already been used/);
});

test('reading a nonce does not use it up', () => {
  const nonces = book();
  const nonce = nonces.issue(0);
  for (let i = 0; i < 3; i++) assert.ok(nonces.read(nonce, 0).ok);
});

test('spending a nonce twice fails an assertion', () => {
  const nonces = book();
  const reading = nonces.read(nonces.issue(0), 0);
  if (!reading.ok) throw new Error(reading.reason);
  nonces.spend(reading.counter);
  assert.throws(() => nonces.spend(reading.counter), /spent twice/);
});

test('RFC 8555 §6.5.1: nonces can be sent in any order', () => {
  const nonces = book();
  const issued = Array.from({ length: 40 }, () => nonces.issue(0));
  for (const nonce of [...issued].reverse()) spend(nonces, nonce);
  for (const nonce of issued) refused(nonces, nonce, /already been used/);
});

test('a nonce that has left the window is refused, spent or not', () => {
  const nonces = book({}, 8);
  const [spent, unspent] = [nonces.issue(0), nonces.issue(0)];
  spend(nonces, spent);
  for (let i = 0; i < 6; i++) nonces.issue(0);
  assert.ok(nonces.read(unspent, 0).ok, 'the window has room for eight');
  nonces.issue(0);
  refused(nonces, spent, /has expired/);
  nonces.issue(0);
  refused(nonces, unspent, /has expired/);
});

test('each nonce is accepted at most once, however often the window wraps around', () => {
  const nonces = book({}, 16);
  const uses = new Map<string, number>();
  const issued: string[] = [];
  for (let i = 0; i < 500; i++) {
    issued.push(nonces.issue(0));
    for (const back of [0, 3, 3, 9, 15, 16, 17]) {
      const nonce = issued[issued.length - 1 - back];
      const reading = nonce === undefined ? undefined : nonces.read(nonce, 0);
      if (!reading?.ok) continue;
      nonces.spend(reading.counter);
      uses.set(nonce!, (uses.get(nonce!) ?? 0) + 1);
    }
  }
  assert.is(uses.size, 500);
  assert.is(Math.max(...uses.values()), 1);
});

test('a nonce expires exactly at the end of its lifetime', () => {
  const nonces = book();
  const nonce = nonces.issue(5_400);
  assert.ok(nonces.read(nonce, 5_000 + HOUR_MS).ok);
  refused(nonces, nonce, /has expired/, 5_001 + HOUR_MS);
});

test('RFC 8555 §6.5.1: a nonce is base64url, and no two are equal', () => {
  const nonces = book();
  const issued = Array.from({ length: 200 }, () => nonces.issue(0));
  for (const nonce of issued) assert.match(nonce, /^[A-Za-z0-9_-]{60}$/);
  assert.is(new Set(issued).size, 200);
});

test.run();
