// A subordinate CA stays within the lifetime, path length and names of the chain that signs it.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { characterString, objectIdentifier, sequence, setOf, TAG } from '../../../io/pki/der.ts';
import { OID } from '../../../io/pki/x509/oids.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { nameConstraints } from '../chain/name-constraints.ts';
import {
  ACCEPTED,
  assertOutcomes,
  type CaInMemory,
  CONFIG,
  caOf,
  certify,
  crlFile,
  day,
  NOW,
  NOW_MS,
  type Terms,
  type TestCa,
} from '../testing/pki.ts';
import { planSubordinate, type SubordinateTerms } from './subordinate.ts';

const { key, certificate } = certify('Mesh');
const TERMS = {
  ...{ subject: certificate.subject, publicKey: key.publicKey, days: undefined },
  ...{ pathLength: 0, permittedNames: [], allowsAnyUri: false },
};
const plan = (ca: CaInMemory, terms: Partial<SubordinateTerms> = {}) =>
  planSubordinate(ca, CONFIG, NOW, { ...TERMS, ...terms });

function under(terms: Terms, ...above: TestCa[]) {
  const by = certify('Signer', terms);
  return caOf(certify('CA', { by }), by, ...above);
}

test('the signer must be a valid parent, with room for the path length', () => {
  const ca = under({ pathLength: 2 });
  const top = certify('Top', { pathLength: 2 });
  assertOutcomes([
    [() => plan(caOf(top)), /its own root/],
    [() => plan(ca.with(crlFile(ca.root, ca.root))), /was revoked/],
    [() => plan(under({ notAfterMs: NOW_MS })), /expired/],
    [() => plan(ca, { pathLength: 1 }), ACCEPTED],
    [() => plan(ca, { pathLength: 2 }), /--path-length 1 or less/],
    [() => plan(under({ by: top }, top), { pathLength: 1 }), /Top.*--path-length 0 or less/],
    [() => plan(under({ pathLength: 0 })), /use a CA higher/],
  ]);
});

test('it ends no later than any certificate above it', () => {
  const top = certify('Top', { notAfterMs: day(10) });
  const ca = under({ by: top }, top);
  const expiries = [undefined, 9, 10].map((days) => plan(ca, { days }).notAfterMs);
  assert.equal(expiries, [day(10), day(9), day(10)]);
  assert.is(plan(under({})).notAfterMs, day(1825));
  assertOutcomes([
    [() => plan(ca, { days: 11 }), /Top.*--days 10 or less/],
    [() => plan(under({ notAfterMs: day(0.5) }), { days: 1 }), /renew it first/],
  ]);
});

test("its names, and a mailbox in its subject, must be within the signer's constraints", () => {
  const ca = under({ more: nameConstraints(['a.test', '10.0.0.0/16']) });
  const permit = (...permittedNames: string[]) => plan(ca, { permittedNames });
  const mailbox = (address: string) => {
    const fields = [objectIdentifier(OID.emailAddress), characterString(TAG.ia5String, address)];
    return plan(ca, { subject: sequence(setOf(sequence(...fields))) });
  };
  assertOutcomes([
    [() => permit('x.a.test', '10.0.0.0/16'), ACCEPTED],
    [() => permit('a.test', 'b.test'), /do not allow "b.test"/],
    [() => permit('10.0.0.0/15'), /do not allow "10.0.0.0/],
    [() => mailbox('me@A.test'), ACCEPTED],
    [() => mailbox('me@b.test'), /do not allow the subject's/],
  ]);
});

test('it has no OCSP URL, even while the root key is online', () => {
  const root = certify('Root');
  const rootKeyFile = join(tempDir(), 'root-key.pem');
  writeFileSync(rootKeyFile, root.key.toPem(), { mode: 0o600 });
  const urls = { rootCrlUrl: 'http://a.test/root.crl', ocspUrl: 'http://a.test/ocsp' };
  const ca = caOf(certify('CA', { by: root }), root);
  const { extensions } = planSubordinate(ca, { ...CONFIG, ...urls, rootKeyFile }, NOW, TERMS);
  const hasUrl = (url: string) => Buffer.concat(extensions).includes(url);
  assert.equal(Object.values(urls).map(hasUrl), [true, false]);
});

test.run();
