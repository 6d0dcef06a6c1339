// Which of a parent's CRLs count, which one is served, and which ones are redundant.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { boolean, explicit, implicit, integer, sequence, time } from '../../../io/pki/der.ts';
import { crlDistributionPoints, extension } from '../../../io/pki/x509/extensions.ts';
import { withSignature } from '../../../io/pki/x509/signer.ts';
import { certificates, certify, day, NOW_MS } from '../testing/pki.ts';
import * as parent from './parent-crl.ts';

const root = certify('Root');
const issuing = certify('CA', { by: root, more: [crlDistributionPoints('http://a.test')] });
const revoked = (serial: string, reason = 1) => ({ serial, atMs: NOW_MS, reason });
const HOLD = revoked('0a', 6);

function encodeEntry({ serial, atMs, reason }: typeof HOLD): Uint8Array {
  const code = extension('reasonCode', 'not critical', Uint8Array.of(0x0a, 1, reason));
  return sequence(integer(BigInt(`0x${serial}`)), time(atMs), sequence(code));
}

function read(extensions: Uint8Array[], chain = [issuing, root], entries = [revoked('01')]) {
  const tbs = sequence(
    ...[integer(1), root.key.signatureAlgorithm, root.certificate.subject],
    ...[time(day(-1)), time(day(1)), sequence(...entries.map(encodeEntry))],
    explicit(0, sequence(extension('crlNumber', 'not critical', integer(1)), ...extensions)),
  );
  const der = withSignature(tbs, root.key, root.key.sign(tbs));
  return parent.readParentCrls(parent.receivedAt(NOW_MS, [der]), certificates(...chain))[0];
}

const first = { ...read([])!, revoked: [] };
const crl = (changes: Partial<parent.ParentCrl>) => ({ ...first, ...changes });

test('RFC 5280 §6.3.3: a CRL is full only if its scope includes the chain', () => {
  const scope = (field: Uint8Array) =>
    extension('issuingDistributionPoint', 'critical', sequence(field));
  const only = (tag: number) => scope(implicit(tag, boolean(true)));
  const at = (url: string) =>
    scope(explicit(0, explicit(0, Buffer.from(`\x86\x0d${url}`, 'latin1'))));
  for (const [what, limit, isFull] of [
    ['delta', extension('deltaCrlIndicator', 'critical', integer(1)), false],
    ['leaves', only(1), false],
    ['CAs', only(2), true],
    ['some reasons', scope(Uint8Array.of(0x83, 2, 6, 0x40)), false],
    ['indirect', only(4), undefined],
    ['attributes', only(5), false],
    ['our URL', at('http://a.test'), true],
    ['another URL', at('http://b.test'), false],
  ] as const) {
    assert.is(read([limit])?.isFull, isFull, what);
  }
  assert.ok(read([at('http://b.test')], [certify('No URL', { by: root }), root])!.isFull);
});

test("a stranger's CRL is skipped, and so is an entry that ends a hold", () => {
  assert.is(read([], [certify('Root')]), undefined);
  const entries = [revoked('01', 8), revoked('02', 7), revoked('03', 4)];
  assert.equal(read([], [root], entries)!.revoked, [revoked('02', 0), revoked('03', 4)]);
});

test('a CRL can be served if it is full, has started, and arrived before its expiry', () => {
  for (const [changes, reason] of [
    [{ thisUpdateMs: NOW_MS, nextUpdateMs: NOW_MS + 1 }, /^undefined$/],
    [{ thisUpdateMs: NOW_MS + 1, isOwn: true }, /^undefined$/],
    [{ thisUpdateMs: NOW_MS + 1 }, /not valid until/],
    [{ thisUpdateMs: NOW_MS, nextUpdateMs: NOW_MS }, /expired/],
    [{ isFull: false }, /partial/],
  ] as const) {
    assert.match(`${parent.whyNotServed(crl(changes), NOW_MS)}`, reason);
  }
});

test("the served CRL is a current one that has all of Akamu's revocations, if there is one", () => {
  const served = (nowMs: number, ...crls: parent.ParentCrl[]) =>
    crls.indexOf(parent.servedCrl(crls, root.certificate, nowMs)!);
  const second = crl({
    number: 2n,
    thisUpdateMs: day(-2),
    revoked: [revoked('02'), revoked('03')],
  });
  const own = crl({ isOwn: true, revoked: [revoked('01')] });
  assert.is(served(NOW_MS, first, second), 1);
  assert.is(served(day(1), crl({ nextUpdateMs: day(2) }), second), 0);
  assert.is(served(day(1), first, second), 0);
  assert.is(served(NOW_MS, own, second), 0);
  assert.is(served(NOW_MS, { ...own, revoked: [revoked('02')] }, second), 1);
});

test('RFC 5280 §5.3.1: only a later, full CRL of the parent itself releases a hold', () => {
  const held = crl({ revoked: [HOLD, revoked('01')] });
  const cases = [
    [{ number: 2n }, true],
    [{ thisUpdateMs: NOW_MS }, true],
    [{}, false],
    [{ number: 0n, thisUpdateMs: NOW_MS }, false],
    [{ number: 2n, revoked: [HOLD] }, false],
    [{ number: 2n, isOwn: true }, false],
    [{ number: 2n, isFull: false }, false],
    [{ number: 2n, signer: issuing.certificate }, false],
  ] as const;
  for (const [index, [changes, isReleased]] of cases.entries()) {
    const { revoked: left, isFull } = parent.withoutReleasedHolds(held, [crl(changes)]);
    assert.equal([left, isFull], [held.revoked.slice(+isReleased), !isReleased], `case ${index}`);
  }
});

test('a CRL is redundant once a later one has its entries, lasts as long, and can be served', () => {
  const old = crl({ revoked: [revoked('01')] });
  const kept = (changes: Partial<parent.ParentCrl>) =>
    parent.withoutSuperseded([old, { ...old, number: 2n, ...changes }]).map(({ number }) => number);
  assert.equal(kept({}), [2n]);
  assert.equal(kept({ nextUpdateMs: day(1) - 1 }), [1n, 2n]);
  assert.equal(kept({ thisUpdateMs: NOW_MS + 1 }), [1n, 2n]);
  assert.equal(kept({ revoked: [revoked('01', 4)] }), [1n, 2n]);
});

test('an import warns of a CRL that is not served, of holds, and of unpublished entries', () => {
  const warnings = (changes: Partial<parent.ParentCrl>, ...known: parent.ParentCrl[]) =>
    parent
      .importWarnings(crl(changes), known, NOW_MS)
      .map((text) => /not serve|on hold|root-list/.exec(text)?.[0]);
  assert.equal(warnings({ revoked: [revoked('01')] }), []);
  assert.equal(warnings({ isFull: false }), ['not serve']);
  assert.equal(warnings({ revoked: [HOLD] }), ['on hold']);
  assert.equal(warnings({ revoked: [revoked('01')] }, crl({ isOwn: true })), ['root-list']);
});

test.run();
