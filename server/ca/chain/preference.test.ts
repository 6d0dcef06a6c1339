// Which certificates and paths are preferred, when a CA has several.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { implicit, sequence, unsignedInteger } from '../../../io/pki/der.ts';
import { extension } from '../../../io/pki/x509/extensions.ts';
import { caPaths } from '../config.ts';
import {
  ACCEPTED,
  assertOutcomes,
  CONFIG,
  certificates,
  certify,
  day,
  NOW_MS,
  type Terms,
  type TestCa,
  withSha1,
} from '../testing/pki.ts';
import { findChain, findParentChains, leadsToOldRoot, parentsOf } from './chain.ts';
import { validFirst } from './valid-first.ts';

const [old, next] = [certify('Old'), certify('New', { notBeforeMs: day(-1) })];
const issuing = certify('CA', { by: next });
const chainsOf = (own: TestCa, ...known: TestCa[]) =>
  findParentChains(own.certificate, certificates(...known));

test('a reissue is preferred if it is valid, then if its serial is named, then if it lasts', () => {
  const reissue = (terms: Terms) =>
    certify('CA', { by: next, key: issuing.key, notAfterMs: day(200), ...terms });
  const best = (nowMs: number, ...cas: TestCa[]) => validFirst(certificates(...cas), nowMs)[0];
  assert.is(best(NOW_MS, reissue({ notBeforeMs: NOW_MS + 1000 }), issuing), issuing.certificate);
  assert.is(best(NOW_MS, reissue({ by: withSha1(next) }), issuing), issuing.certificate);
  const fresh = reissue({ notBeforeMs: NOW_MS });
  assert.is(best(NOW_MS, issuing, fresh), fresh.certificate);
  assert.is(best(day(100), issuing, old), old.certificate);
  const serial = implicit(2, unsignedInteger(Buffer.from(issuing.certificate.serial, 'hex')));
  const extensions = [extension('authorityKeyIdentifier', 'not critical', sequence(serial))];
  assert.is(
    best(NOW_MS, fresh, issuing, certify('Below', { by: issuing, extensions })),
    issuing.certificate,
  );
});

test('of two chains, the longer one or else the one with the older root is the old one', () => {
  const crossRoot = certify('New', { by: old, key: next.key });
  const crossCa = certify('CA', { by: old, key: issuing.key });
  const twin = certify('Twin');
  for (const [chains, isOld, parents] of [
    [chainsOf(issuing, next), false, [next]],
    [chainsOf(issuing, crossRoot, old, next), true, [next, crossRoot]],
    [chainsOf(issuing, next, crossRoot, old), false, [next, crossRoot]],
    [chainsOf(crossCa, old, issuing, next), true, [next]],
    [chainsOf(issuing, next, crossCa, old), false, [next]],
    [chainsOf(crossCa, old, certify('CA', { by: twin, key: issuing.key }), twin), false, [old]],
  ] as const) {
    assert.is(leadsToOldRoot(chains), isOld);
    assert.equal(parentsOf(chains), certificates(...parents));
  }
  assert.is(chainsOf(crossCa, issuing, next).alternate, undefined);
  const selfSigned = certify('CA', { key: issuing.key });
  assert.is(chainsOf(issuing, next, selfSigned).alternate, undefined);
});

test("a chain is refused for a broken hash, or for a certificate below the key's", () => {
  const open = (...cas: TestCa[]) => {
    const all = certificates(...cas);
    return findChain(all[0]!, all, all, caPaths(CONFIG));
  };
  assertOutcomes([
    [() => open(certify('CA', { by: withSha1(next) })), /signed with SHA-1/],
    [() => open(certify('Old', { by: withSha1(old), key: old.key })), ACCEPTED],
    [() => open(next, issuing), /key_file belongs to .*New.*, not to/],
  ]);
});

test.run();
