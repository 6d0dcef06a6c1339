// Tests of how a profile's terms shape a certificate.

import { X509Certificate } from 'node:crypto';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { canonical } from '../../../core/crdt/canonical.ts';
import {
  type CertificateTerms,
  type IssueRequest,
  LEAF_KEY_USAGES,
} from '../../../core/features/ca/issuance.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import {
  type Certificate,
  parseCertificate,
  signCertificate,
} from '../../../io/pki/x509/certificate.ts';
import { findExtension, readKeyUsage } from '../../../io/pki/x509/extension-reader.ts';
import { KEY_USAGE } from '../../../io/pki/x509/extensions.ts';
import { makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import { OID, type OidName } from '../../../io/pki/x509/oids.ts';
import { leafSerial, planRoot } from '../profile.ts';
import { issueLeaf, type LeafAuthority, serialText } from './issue.ts';
import { purposeOid } from './purposes.ts';

const START_MS = Date.UTC(2026, 0, 1);
const filled = (length: number): Uint8Array => new Uint8Array(length).fill(3);
const NAMES = [
  { type: 'dns', value: 'a.test' },
  { type: 'dns', value: 'b.test' },
] as const;
const caKey = generateCaKey('ed25519', filled);
const keys = {
  ec: generateCaKey('ec:P-256', filled),
  rsa: generateCaKey('rsa:2048', filled),
  ed: generateCaKey('ed25519', filled),
};
const root = planRoot({
  serial: Uint8Array.of(1),
  subject: encodeName({ commonName: 'Test CA' }),
  notBeforeMs: START_MS,
  notAfterMs: START_MS + 3650 * DAY_MS,
  publicKey: caKey.publicKey,
});
const ca: LeafAuthority = {
  issuer: makeIssuer(caKey, signCertificate(root, caKey)),
  policy: {
    validityDays: 90,
    crlUrl: 'http://ca.test/crl',
    ocspUrl: 'http://ca.test/ocsp',
    issuerUrl: 'http://ca.test/issuer.cer',
  },
  serialSecret: filled(32),
  ownKeys: new Set([caKey.publicKey.spkiHash]),
};
const TERMS: CertificateTerms = {
  ca: 'default',
  validityMs: 160 * 3_600_000,
  keyUsages: ['digitalSignature'],
  purposes: ['1.3.6.1.5.5.7.3.1'],
  subject: {},
  hasCommonName: true,
  isRevocable: true,
};

function issue(terms: Partial<CertificateTerms>, key: keyof typeof keys = 'ec', more = {}) {
  const request: IssueRequest = {
    ca: 'default',
    order: 'order-1',
    identifiers: NAMES,
    csr: toBase64Url(makeCsr({ key: keys[key], names: NAMES })),
    notBeforeMs: START_MS + DAY_MS,
    terms: { ...TERMS, ...terms },
    ...more,
  };
  return issueLeaf(ca, request);
}

function issued(
  ...args: Parameters<typeof issue>
): Certificate & { readonly text: X509Certificate } {
  const result = issue(...args);
  if (!result.ok) throw new Error(result.detail);
  const der = Buffer.from(result.certificate.der, 'base64');
  return { ...parseCertificate(new Uint8Array(der)), text: new X509Certificate(der) };
}

const has = ({ extensions }: Certificate, name: OidName): boolean => {
  return findExtension(extensions, name) !== undefined;
};

test("a certificate's terms set its validity, whether longer or shorter than the CA's default", () => {
  for (const validityMs of [3_600_000, 160 * 3_600_000, 400 * DAY_MS]) {
    const { notBeforeMs, notAfterMs } = issued({ validityMs });
    assert.is(notAfterMs - notBeforeMs, validityMs - 1000);
  }
  const late = issue({ validityMs: 3_600_000 }, 'ec', { notAfterMs: START_MS + 3 * DAY_MS });
  assert.match(late.ok ? '' : late.detail, /exceeds this CA's maximum validity of 1 hour$/);
});

test('RFC 9608 §2, §3: an unrevocable certificate says so, and has no CRL or OCSP URL', () => {
  const short = issued({ isRevocable: false });
  assert.is(findExtension(short.extensions, 'noRevAvail')?.critical, false);
  assert.not(has(short, 'crlDistributionPoints'));
  assert.equal(short.text.infoAccess?.trim(), 'CA Issuers - URI:http://ca.test/issuer.cer');
  const long = issued({});
  assert.ok(has(long, 'crlDistributionPoints') && !has(long, 'noRevAvail'));
  assert.match(long.text.infoAccess ?? '', /OCSP/);
});

test('the subject follows the profile, with the country encoded as RFC 5280 requires', () => {
  const subject = { organization: 'Exämple', country: 'DE', organizationalUnit: 'Web' };
  assert.is(issued({ subject }).text.subject, 'C=DE\nO=Exämple\nOU=Web\nCN=a.test');
  const nameless = issued({ hasCommonName: false });
  assert.not(nameless.text.subject);
  assert.is(findExtension(nameless.extensions, 'subjectAltName')?.critical, true);
  const organized = issued({ hasCommonName: false, subject: { organization: 'E' } });
  assert.is(findExtension(organized.extensions, 'subjectAltName')?.critical, false);
});

test('the extended key usages come from the profile, including unknown ones', () => {
  const purposes = ['1.3.6.1.5.5.7.3.2', '1.3.6.1.4.1.311.20.2.2'] as const;
  assert.equal(issued({ purposes }).text.keyUsage, purposes);
});

test("the key usage is the part of the profile's that the key type supports", () => {
  const usages = (key: keyof typeof keys): string => {
    const found = findExtension(issued({ keyUsages: LEAF_KEY_USAGES }, key).extensions, 'keyUsage');
    return String(readKeyUsage(found!.value));
  };
  const bits = (...names: readonly (keyof typeof KEY_USAGE)[]): string => {
    return String(names.map((name) => KEY_USAGE[name]));
  };
  const sign = ['digitalSignature', 'contentCommitment'] as const;
  assert.is(usages('rsa'), bits(...sign, 'keyEncipherment', 'dataEncipherment'));
  assert.is(usages('ec'), bits(...sign, 'keyAgreement'));
  assert.is(usages('ed'), bits(...sign));
  const useless = issue({ keyUsages: ['keyEncipherment'] }, 'ed');
  assert.match(useless.ok ? '' : useless.detail, /cannot be used with a key of type ed25519/);
});

test('RFC 3161 §2.3: extKeyUsage is critical exactly when time stamping is the only EKU', () => {
  const isCritical = (...eku: readonly string[]) => {
    const { extensions } = issued({ purposes: eku.map(purposeOid) });
    return findExtension(extensions, 'extKeyUsage')?.critical;
  };
  assert.is(isCritical('time_stamping'), true);
  assert.is(isCritical('time_stamping', 'code_signing'), false);
  assert.is(isCritical('code_signing'), false);
});

test('RFC 5280 §4.2.1.12: a key is refused if its key usages suit none of the EKUs', () => {
  const accepted = (eku: readonly string[], ...keyUsages: CertificateTerms['keyUsages']) => {
    const terms = { purposes: eku.map(purposeOid), keyUsages };
    return (['rsa', 'ec', 'ed'] as const).filter((key) => issue(terms, key).ok).join();
  };
  assert.is(accepted(['client_auth'], 'keyEncipherment'), '');
  assert.is(accepted(['time_stamping'], 'keyEncipherment', 'keyAgreement'), '');
  assert.is(accepted(['email_protection'], 'dataEncipherment'), '');
  assert.is(accepted(['server_auth'], 'contentCommitment', 'keyEncipherment'), 'rsa');
  assert.is(accepted(['client_auth', 'email_protection'], 'keyEncipherment'), 'rsa');
  assert.is(accepted(['email_protection'], 'keyEncipherment', 'keyAgreement'), 'rsa,ec');
  assert.is(accepted(['time_stamping'], 'contentCommitment'), 'rsa,ec,ed');
  assert.is(accepted(['server_auth', '1.2.3'], 'contentCommitment'), 'rsa,ec,ed');
});

test('an order gets the serial number that 0.5 gives it, unless the certificates differ', () => {
  const sharesSerial = (...purposes: CertificateTerms['purposes']): boolean => {
    const { serial, notBeforeMs, notAfterMs } = issued({ purposes }, 'ed');
    const name = `order-1 ${notBeforeMs} ${notAfterMs} ${canonical({ ...TERMS, purposes })}`;
    const csr = makeCsr({ key: keys.ed, names: NAMES });
    return serial === serialText(leafSerial(ca.serialSecret, name, csr));
  };
  assert.ok(sharesSerial(...TERMS.purposes));
  assert.ok(sharesSerial(...TERMS.purposes, OID.timeStamping));
  assert.not(sharesSerial(OID.timeStamping));
});

test('different terms give a different certificate and serial number', () => {
  // ECDSA gives the same CSR a different signature each time.
  const first = issued({}, 'ed');
  assert.is(issued({}, 'ed').serial, first.serial);
  assert.is.not(issued({ purposes: ['1.3.6.1.5.5.7.3.2'] }, 'ed').serial, first.serial);
  // A database may return members in a different order.
  const turned = Object.fromEntries(Object.entries(TERMS).reverse()) as CertificateTerms;
  assert.is(issued(turned, 'ed').serial, first.serial);
});

test('whatever the terms, the certificate passes its checks', async () => {
  const word = fc.string({ minLength: 1, maxLength: 20, unit: 'grapheme' });
  const terms = fc.record({
    ca: fc.constant('default'),
    validityMs: fc.integer({ min: 300, max: 315_360_000 }).map((secs) => secs * 1000),
    keyUsages: fc.subarray([...LEAF_KEY_USAGES.slice(1)]).map((some) => {
      return ['digitalSignature' as const, ...some];
    }),
    purposes: fc.uniqueArray(fc.constantFrom('1.3.6.1.5.5.7.3.1', '2.5.29.37.0', '1.2.3.4'), {
      minLength: 1,
    }) as fc.Arbitrary<CertificateTerms['purposes']>,
    subject: fc.record({ organization: word, locality: word }, { requiredKeys: [] }),
    hasCommonName: fc.boolean(),
    isRevocable: fc.boolean(),
  });
  const key = fc.constantFrom('ec', 'ed', 'rsa') as fc.Arbitrary<keyof typeof keys>;
  await fc.assert(
    fc.property(terms, key, (some, kind) => {
      const result = issue(some, kind);
      assert.ok(result.ok, result.ok ? '' : result.detail);
    }),
    { numRuns: 60 },
  );
});

test.run();
