// Tests of the lint: for every check there is a certificate that only it catches.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { CertificateTerms } from '../../../core/features/ca/issuance.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import {
  bitString,
  encode,
  explicit,
  generalizedTime,
  integer,
  namedBits,
  octetString,
  sequence,
  TAG,
  time,
  unsignedInteger,
} from '../../../io/pki/der.ts';
import { type CertificatePlan, signCertificate } from '../../../io/pki/x509/certificate.ts';
import { readFullCsr } from '../../../io/pki/x509/csr.ts';
import {
  authorityKeyIdentifier,
  basicConstraintsCa,
  basicConstraintsLeaf,
  crlDistributionPoints,
  extension,
  extKeyUsage,
  keyUsage,
  subjectAltName,
  subjectKeyIdentifier,
} from '../../../io/pki/x509/extensions.ts';
import { makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import { encodedOid, OID } from '../../../io/pki/x509/oids.ts';
import { leafValidity, leewayMs, planLeaf, planRoot } from '../profile.ts';
import { type LeafPolicy, leafSubject } from './leaf-policy.ts';
import { CHECKS, type Expectation, lintLeaf } from './lint.ts';

const START_MS = Date.UTC(2026, 5, 1);
const NAMES = [
  { type: 'dns', value: 'a.test' },
  { type: 'dns', value: 'b.test' },
] as const;
const POLICY: LeafPolicy = { validityDays: 90, crlUrl: 'http://ca.test/ca/crl' };
const caKey = generateCaKey('ed25519', () => new Uint8Array());
const csrDer = makeCsr({ key: generateCaKey('ec:P-256', () => new Uint8Array()), names: NAMES });
const reading = readFullCsr(csrDer);
const csr = reading.ok ? reading.value : assert.unreachable(reading.reason);
const rootPlan = planRoot({
  serial: Uint8Array.of(7),
  subject: encodeName({ commonName: 'Lint CA' }),
  notBeforeMs: START_MS - DAY_MS,
  notAfterMs: START_MS + 60 * DAY_MS,
  publicKey: caKey.publicKey,
});
const issuer = makeIssuer(caKey, signCertificate(rootPlan, caKey));
const expected: Expectation = {
  issuer,
  policy: POLICY,
  identifiers: NAMES,
  publicKey: csr!.publicKey,
};
const request = {
  ca: 'default',
  order: 'order-1',
  identifiers: NAMES,
  csr: '',
  notBeforeMs: START_MS,
  notAfterMs: START_MS + 30 * DAY_MS,
};
const validity = leafValidity(request, issuer, 90 * DAY_MS);
const good = planLeaf(
  request,
  csr!,
  issuer,
  POLICY,
  validity.ok ? validity.value : assert.unreachable()!,
  Uint8Array.from({ length: 16 }, (_, index) => index + 1),
);

/** The lint failures of the valid plan after some changes. */
function failures(changes: Partial<CertificatePlan>): readonly string[] {
  return lintLeaf(signCertificate({ ...good, ...changes }, caKey), expected);
}

/** The valid extensions, with one replaced or removed. */
function replaced(original: Uint8Array, ...by: readonly Uint8Array[]): Partial<CertificatePlan> {
  const index = good.extensions.findIndex((one) => equalBytes(one, original));
  assert.ok(index >= 0, 'the extension to replace is not there');
  return { extensions: good.extensions.toSpliced(index, 1, ...by) };
}

/** Builds a certificate from raw parts, for cases that a plan cannot express. */
function raw(parts: {
  version?: Uint8Array;
  serial?: Uint8Array;
  inner?: Uint8Array;
  validity?: Uint8Array;
  extensions?: Uint8Array;
}): readonly string[] {
  const { signatureAlgorithm } = caKey;
  const tbs = sequence(
    parts.version ?? explicit(0, integer(2)),
    parts.serial ?? unsignedInteger(good.serial),
    parts.inner ?? signatureAlgorithm,
    good.issuer,
    parts.validity ?? sequence(time(good.notBeforeMs), time(good.notAfterMs)),
    good.subject,
    good.spki,
    parts.extensions ?? explicit(3, sequence(...good.extensions)),
  );
  return lintLeaf(sequence(tbs, signatureAlgorithm, bitString(caKey.sign(tbs))), expected);
}

const san = subjectAltName(NAMES, 'not critical');
const leafUsage = keyUsage(['digitalSignature']);
const purposes = extKeyUsage(['serverAuth', 'clientAuth']);
const ownKeyId = good.extensions[3]!;
const lengthy = { policy: { ...POLICY, validityDays: 10 } };

const CASES: readonly [check: string, what: string, found: () => readonly string[]][] = [
  [
    'the extensions match the profile',
    'a missing policy',
    () => {
      const policy = { ...POLICY, policies: ['1.2.3'] } as const;
      return lintLeaf(signCertificate(good, caKey), { ...expected, policy });
    },
  ],
  ['the version is 3', 'version 2', () => raw({ version: explicit(0, integer(1)) })],
  ['the serial number is positive', 'serial 0', () => failures({ serial: Uint8Array.of(0) })],
  [
    'the serial number is at most 20 bytes',
    '20 bytes with the first bit set',
    () => failures({ serial: new Uint8Array(20).fill(0xff) }),
  ],
  [
    'both signature algorithms match the CA key',
    'another algorithm inside',
    () => raw({ inner: sequence(encodedOid('ecdsaWithSha256')) }),
  ],
  [
    "the issuer matches the CA certificate's subject",
    'another issuer',
    () => failures({ issuer: encodeName({ commonName: 'Other CA' }) }),
  ],
  [
    'times are encoded as RFC 5280 requires',
    'GeneralizedTime before 2050',
    () => raw({ validity: sequence(generalizedTime(good.notBeforeMs), time(good.notAfterMs)) }),
  ],
  [
    'notBefore is before notAfter',
    'no time at all',
    () => failures({ notAfterMs: good.notBeforeMs }),
  ],
  [
    "the validity period is within the policy's maximum",
    'thirty days where ten are allowed',
    () => lintLeaf(signCertificate(good, caKey), { ...expected, ...lengthy }),
  ],
  [
    "the validity period is within the CA certificate's",
    'a day longer than the issuer',
    () => failures({ notAfterMs: START_MS + 61 * DAY_MS }),
  ],
  [
    "the validity period is within the CA certificate's",
    'a start before the issuer',
    () => failures({ notBeforeMs: START_MS - 2 * DAY_MS }),
  ],
  [
    'the extensions match the profile',
    'an extension too many',
    () =>
      failures({
        extensions: [
          ...good.extensions,
          sequence(encodedOid('crlNumber'), octetString(integer(1))),
        ],
      }),
  ],
  [
    "subjectAltName matches the order's identifiers",
    'a name too many',
    () =>
      failures(
        replaced(san, subjectAltName([...NAMES, { type: 'dns', value: 'c.test' }], 'not critical')),
      ),
  ],
  [
    "subjectAltName matches the order's identifiers",
    'a name twice',
    () => failures(replaced(san, subjectAltName([...NAMES, NAMES[1]], 'not critical'))),
  ],
  [
    "subjectAltName matches the order's identifiers",
    'a name missing',
    () => failures(replaced(san, subjectAltName([NAMES[0]], 'not critical'))),
  ],
  [
    'the subject is empty or one of the names',
    'a CN of somebody else',
    () => failures({ subject: encodeName({ commonName: 'evil.test' }) }),
  ],
  [
    'the subject is empty or one of the names',
    'an organization nobody checked',
    () => failures({ subject: encodeName({ organization: 'Evil', commonName: 'a.test' }) }),
  ],
  [
    'subjectAltName is critical exactly when the subject is empty',
    'critical beside a CN',
    () => failures(replaced(san, subjectAltName(NAMES, 'critical'))),
  ],
  [
    'basicConstraints is critical and has CA:FALSE',
    'a CA',
    () => failures(replaced(basicConstraintsLeaf(), basicConstraintsCa())),
  ],
  [
    'basicConstraints is critical and has CA:FALSE',
    'not critical',
    () =>
      failures(
        replaced(basicConstraintsLeaf(), extension('basicConstraints', 'not critical', sequence())),
      ),
  ],
  [
    'keyUsage is critical and matches the key type',
    'a key that may sign certificates',
    () => failures(replaced(leafUsage, keyUsage(['digitalSignature', 'keyCertSign']))),
  ],
  [
    'keyUsage is critical and matches the key type',
    'not critical',
    () => failures(replaced(leafUsage, extension('keyUsage', 'not critical', namedBits([0])))),
  ],
  [
    'extKeyUsage matches the profile',
    'one purpose only',
    () => failures(replaced(purposes, extKeyUsage(['serverAuth']))),
  ],
  [
    'extKeyUsage matches the profile',
    'critical for TLS',
    () => failures(replaced(purposes, extKeyUsage(['serverAuth', 'clientAuth'], 'critical'))),
  ],
  [
    'extKeyUsage matches the profile',
    'not critical for time stamping',
    () => {
      const plan = { ...good, ...replaced(purposes, extKeyUsage([OID.timeStamping])) };
      const terms: CertificateTerms = {
        ca: 'default',
        validityMs: POLICY.validityDays * DAY_MS,
        keyUsages: ['digitalSignature'],
        purposes: [OID.timeStamping],
        subject: {},
        hasCommonName: true,
        isRevocable: true,
      };
      return lintLeaf(signCertificate(plan, caKey), { ...expected, policy: { ...POLICY, terms } });
    },
  ],
  [
    'the subject key identifier is the hash of the key',
    'another identifier',
    () => failures(replaced(ownKeyId, subjectKeyIdentifier(new Uint8Array(20)))),
  ],
  [
    'the authority key identifier matches the CA certificate',
    'another identifier',
    () =>
      failures(
        replaced(authorityKeyIdentifier(issuer.keyId), authorityKeyIdentifier(new Uint8Array(20))),
      ),
  ],
  [
    'the CRL, OCSP and issuer URLs match the configuration',
    'another address',
    () =>
      failures(
        replaced(crlDistributionPoints(POLICY.crlUrl!), crlDistributionPoints('http://x.test/')),
      ),
  ],
  ['the encoding is DER', 'a set in the wrong order', setInWrongOrder],
  [
    'the signature verifies',
    'a signature over something else',
    () => {
      const der = signCertificate(good, caKey);
      der[der.length - 1]! ^= 1;
      return lintLeaf(der, expected);
    },
  ],
];

/** Invalid DER that the reader accepts. This also makes the subject wrong. */
function setInWrongOrder(): readonly string[] {
  const [organization, commonName] = [
    encodeName({ organization: 'A' }).subarray(4),
    encodeName({ commonName: 'a.test' }).subarray(4),
  ];
  const subject = sequence(encode(TAG.set, commonName, organization));
  const found = failures({ subject });
  return found.filter((name) => name !== 'the subject is empty or one of the names');
}

test('the good certificate passes', () => assert.equal(failures({}), []));

for (const [check, what, found] of CASES) {
  test(`${what} fails the check that ${check}`, () => assert.equal(found(), [check]));
}

test('a wrong public key is caught', () => {
  const other = generateCaKey('ec:P-384', () => new Uint8Array()).publicKey;
  const found = lintLeaf(signCertificate(good, caKey), { ...expected, publicKey: other });
  assert.ok(found.includes('the public key matches the CSR'));
});

test('unparsable certificates are caught: negative serials, duplicate extensions, invalid DER', () => {
  const negative = encode(TAG.integer, Uint8Array.of(0x80));
  assert.is(raw({ serial: negative })[0], 'the serial number is positive');
  const twice = failures({ extensions: [...good.extensions, good.extensions[0]!] });
  assert.match(twice[0]!, /the certificate can be parsed \(it has extension 2\.5\.29\.15 twice\)/);
  assert.match(lintLeaf(new Uint8Array(), expected)[0]!, /the certificate can be parsed/);
});

test('a certificate without extensions fails without an exception', () => {
  assert.ok(raw({ extensions: new Uint8Array() }).length > 5);
});

test('every check has a case here', () => {
  const covered = new Set([...CASES.map(([check]) => check), 'the public key matches the CSR']);
  assert.equal(
    [...CHECKS.keys()].filter((name) => !covered.has(name)),
    [],
  );
});

test('the longest serial number and validity pass, and so does only the kept subject', () => {
  assert.equal(failures({ serial: new Uint8Array(20).fill(0x7f) }), []);
  assert.is(failures({ serial: new Uint8Array(20).fill(0x80) }).length, 1);
  const notAfterMs = START_MS + 10 * DAY_MS + leewayMs(10 * DAY_MS);
  assert.equal(
    lintLeaf(signCertificate({ ...good, notAfterMs }, caKey), { ...expected, ...lengthy }),
    [],
  );
  const keptSubject = encodeName({ commonName: 'Kept' });
  const keeping = { ...expected, policy: { ...POLICY, keptSubject } };
  const subject = leafSubject(keeping.policy, 'a.test');
  assert.equal(lintLeaf(signCertificate({ ...good, subject }, caKey), keeping), []);
  assert.is(lintLeaf(signCertificate(good, caKey), keeping).length, 1);
});

test.run();
