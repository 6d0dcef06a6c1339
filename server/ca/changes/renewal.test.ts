// What the root key signs in a renewal, and when it refuses.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { implicit, sequence, unsignedInteger } from '../../../io/pki/der.ts';
import * as x509 from '../../../io/pki/x509/extensions.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { chainWarnings } from '../chain/warnings.ts';
import { lifetimeMs } from '../files/create.ts';
import {
  ACCEPTED,
  assertOutcomes,
  CONFIG,
  caOf,
  certificates,
  certify,
  crlFile,
  day,
  NOW,
  NOW_MS,
  newKey,
  type TestCa,
  under,
} from '../testing/pki.ts';
import { beginCeremony, type Ceremony, type RenewalOptions, renew } from './renewal.ts';

const WANTED_MS = NOW_MS + lifetimeMs(CONFIG);
/** Makes a root another tool's. */
const FOREIGN = { pathLength: 5 };
const root = certify('Root');
const issuing = certify('CA', { by: root });
const rekey = { newKey: newKey() };
const renewal = (ceremony: Ceremony, options?: RenewalOptions) =>
  renew(ceremony, CONFIG, NOW, options);

test("a ceremony needs the parent's certificate and key, unless the CA is its own root", () => {
  const begin = ({ key }: TestCa, ...chain: TestCa[]) => {
    // A key that is kept offline need not be encrypted.
    const file = join(tempDir(), 'key.pem');
    writeFileSync(file, key.toPem());
    return beginCeremony({ ...CONFIG, requireEncryptedKey: true }, caOf(...chain).history, file);
  };
  assertOutcomes([
    [() => begin(root, issuing, root), ACCEPTED],
    [() => begin(issuing, root), ACCEPTED],
    [() => begin(root, issuing), /certificate of the parent CA.* not found/],
    [() => begin(issuing, issuing, root), /does not belong.*--root-key FILE$/],
  ]);
});

test('a renewal must extend the certificate of a key that is not revoked', () => {
  const notRoot = { by: certify('Top'), notAfterMs: day(100) };
  assertOutcomes([
    [() => renewal(under({}, { notAfterMs: WANTED_MS })), /valid until [^;]+; raise ca_validity/],
    [() => renewal(under({}, { notAfterMs: WANTED_MS }), rekey), ACCEPTED],
    [
      () => renewal(under({ ...FOREIGN, notAfterMs: WANTED_MS }, { notAfterMs: WANTED_MS })),
      /; raise/,
    ],
    [() => renewal(caOf(root)), /already valid until/],
    [() => renewal(under({ ...FOREIGN, notAfterMs: day(100) })), /its issuer.*add --renew-root/],
    [() => renewal(under({ ...FOREIGN, notAfterMs: NOW_MS }), rekey), /cannot renew the CA/],
    [() => renewal(under(notRoot)), /have that renewed first/],
    [() => renewal(under(notRoot), { renewsRoot: true }), /is not a root CA/],
    [() => renewal(under({}), { renewsRoot: true }), /already valid.*omit --renew-root/],
    [() => renewal(caOf(issuing, root).with(crlFile(root, issuing))), /certified again/],
  ]);
});

test("only Akamu's own root is renewed unasked, or gets a CRL before one was imported", () => {
  const foreign = under({ ...FOREIGN, notAfterMs: day(200) });
  const rootMs = WANTED_MS + lifetimeMs(CONFIG);
  for (const [{ certificates: chain, lists }, expiries, crls] of [
    [renewal(under({ notAfterMs: WANTED_MS })), [WANTED_MS, WANTED_MS], 1],
    [renewal(under({ notAfterMs: WANTED_MS - 1000 })), [WANTED_MS, rootMs], 1],
    [renewal(foreign), [day(200), day(200)], 0],
    [renewal(foreign.with(crlFile(foreign.root))), [day(200), day(200)], 1],
    [renewal(foreign, { renewsRoot: true }), [WANTED_MS, rootMs], 0],
    [renewal(caOf(certify('CA', { notAfterMs: day(1) }))), [WANTED_MS], 0],
    [renewal(caOf(root), rekey), [WANTED_MS, day(5000)], 0],
  ] as const) {
    assert.equal([chain.map(({ notAfterMs }) => notAfterMs), lists.length], [expiries, crls]);
  }
});

test('during a move to a new root, only a revoked key is replaced, and by the old root', () => {
  const next = certify('New', { notBeforeMs: day(-1) });
  const cross = certify('CA', { by: next, key: issuing.key });
  const moving = caOf(issuing, root, cross, next);
  const revoked = moving.with(crlFile(root, issuing));
  assertOutcomes([
    [() => renewal(moving, rekey), /both roots have signed/],
    [() => renewal({ ...revoked, root: next }, rekey), /revoked before the switch/],
  ]);
  assert.equal(renewal(revoked, rekey).certificates.slice(1), certificates(root));
  const switched = caOf(cross, next, issuing, root);
  assert.equal(renewal(switched).certificates.slice(1), certificates(next));
});

test("a renewal repairs another tool's extensions, and keeps those that are right", () => {
  const by = certify('Root', { notAfterMs: day(1000) });
  const serial = implicit(2, unsignedInteger(Buffer.from(by.certificate.serial, 'hex')));
  const pinned = x509.extension('authorityKeyIdentifier', 'not critical', sequence(serial));
  const extensions = [
    pinned,
    x509.extension('basicConstraints', 'not critical', sequence(Uint8Array.of(1, 1, 0xff))),
    x509.keyUsage(['keyCertSign', 'crlSign']),
    x509.subjectKeyIdentifier(issuing.keyId),
  ];
  const ca = caOf(certify('CA', { by, extensions }), by);
  for (const renewsRoot of [false, true]) {
    const chain = renewal(ca, { renewsRoot }).certificates;
    assert.equal(chainWarnings(chain, NOW_MS), []);
    assert.is(Buffer.from(chain[0].der).includes(Buffer.from(pinned)), !renewsRoot);
  }
});

test.run();
