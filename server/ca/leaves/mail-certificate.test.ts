// Certificates for email addresses (RFC 8550 §4.4, RFC 8823 §3.3): what openssl's `-purpose` and
// mail clients check.

import { X509Certificate } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mailTerms } from '../../../core/features/acme/orders/profile.ts';
import type { IssueRequest } from '../../../core/features/ca/issuance.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { POLICY } from '../../../core/testing/rig.ts';
import { bitString, contextTag, encode, integer, sequence, setOf } from '../../../io/pki/der.ts';
import { parseCertificate, signCertificate } from '../../../io/pki/x509/certificate.ts';
import { readCsr } from '../../../io/pki/x509/csr.ts';
import { findExtension, readKeyUsage } from '../../../io/pki/x509/extension-reader.ts';
import {
  KEY_USAGE,
  type KeyUsage,
  keyUsage,
  subjectAltName,
} from '../../../io/pki/x509/extensions.ts';
import { makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { type CaKey, generateCaKey } from '../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import { encodedOid } from '../../../io/pki/x509/oids.ts';
import { planRoot } from '../profile.ts';
import { issueLeaf, type LeafAuthority } from './issue.ts';

const START_MS = Date.UTC(2026, 0, 1);
const filled = (length: number): Uint8Array => new Uint8Array(length).fill(3);
const ALICE: Identifier = { type: 'email', value: 'Alice@example.com' };
const caKey = generateCaKey('ed25519', filled);
const KEYS = {
  ec: generateCaKey('ec:P-256', (length) => filled(length).fill(4)),
  rsa: generateCaKey('rsa:2048', filled),
};

function authority(): LeafAuthority {
  const plan = planRoot({
    serial: Uint8Array.of(1),
    subject: encodeName({ commonName: 'Test CA' }),
    notBeforeMs: START_MS,
    notAfterMs: START_MS + 3650 * DAY_MS,
    publicKey: caKey.publicKey,
  });
  return {
    issuer: makeIssuer(caKey, signCertificate(plan, caKey)),
    policy: { validityDays: 90 },
    serialSecret: filled(32),
    ownKeys: new Set(),
  };
}

/** A person's CSR, optionally with a key usage. */
function csrOf(
  key: CaKey,
  usages?: readonly KeyUsage[],
  commonName = 'Alice Example',
  names: readonly Identifier[] = [ALICE],
): string {
  const extensions = sequence(
    subjectAltName(names, 'not critical'),
    ...(usages === undefined ? [] : [keyUsage(usages)]),
  );
  const info = sequence(
    integer(0),
    encodeName({ commonName }),
    key.publicKey.spki,
    encode(
      contextTag(0, 'constructed'),
      sequence(encodedOid('extensionRequest'), setOf(extensions)),
    ),
  );
  return toBase64Url(sequence(info, key.signatureAlgorithm, bitString(key.sign(info))));
}

function issue(key: CaKey, usages?: readonly KeyUsage[]): Uint8Array {
  const request: IssueRequest = {
    ca: 'default',
    order: 'order-1',
    identifiers: [ALICE],
    csr: csrOf(key, usages),
    notBeforeMs: START_MS + DAY_MS,
    terms: mailTerms(POLICY.cas[0]),
  };
  const result = issueLeaf(authority(), request);
  assert.ok(result.ok, result.ok ? '' : result.detail);
  return Buffer.from(result.ok ? result.certificate.der : '', 'base64');
}

test("RFC 8823 §3, item 8: a CSR has its addresses in the SAN, and its CN is a person's name", () => {
  const namesOf = (commonName: string, ...names: readonly Identifier[]): string => {
    const csr = csrOf(KEYS.ec, undefined, commonName, names);
    const reading = readCsr(Buffer.from(csr, 'base64url'));
    return reading.ok ? reading.value.names.map(({ value }) => value).join() : reading.reason;
  };
  for (const name of ['Alice Example', 'Alice', ALICE.value]) {
    assert.is(namesOf(name, ALICE), ALICE.value);
  }
  const host: Identifier = { type: 'dns', value: 'a.test' };
  assert.is(namesOf('b.test', ALICE, host), `a.test,b.test,${ALICE.value}`);
});

test('the address is an rfc822Name, and the purpose is emailProtection alone', () => {
  const certificate = new X509Certificate(issue(KEYS.ec));
  assert.is(certificate.subjectAltName, 'email:Alice@example.com');
  assert.is(certificate.checkEmail('Alice@example.com'), 'Alice@example.com');
  assert.equal(certificate.keyUsage, ['1.3.6.1.5.5.7.3.4']);
  assert.is(certificate.subject, 'CN=Alice@example.com', 'no name that nobody has proven');
});

test('RFC 8823 §3.3: a key is for signing, for encryption or for both, as the request says', () => {
  const SIGNS: KeyUsage[] = ['digitalSignature', 'contentCommitment'];
  const cases: [CaKey, KeyUsage[] | undefined, KeyUsage[]][] = [
    [KEYS.ec, undefined, [...SIGNS, 'keyAgreement']],
    [KEYS.rsa, undefined, [...SIGNS, 'keyEncipherment']],
    [KEYS.rsa, ['digitalSignature', 'keyEncipherment'], [...SIGNS, 'keyEncipherment']],
    // Some clients request RSA-only usages for any key type.
    [KEYS.ec, ['digitalSignature', 'keyEncipherment'], [...SIGNS, 'keyAgreement']],
    [KEYS.ec, ['digitalSignature'], SIGNS],
    [KEYS.ec, ['contentCommitment'], SIGNS],
    [KEYS.ec, ['keyEncipherment'], ['keyAgreement']],
    [KEYS.rsa, ['keyEncipherment'], ['keyEncipherment']],
  ];
  for (const [key, requested, wanted] of cases) {
    const { extensions } = parseCertificate(issue(key, requested));
    const bits = readKeyUsage(findExtension(extensions, 'keyUsage')!.value);
    assert.equal(
      bits,
      wanted.map((usage) => KEY_USAGE[usage]),
      String(requested),
    );
  }
});

test.run();
