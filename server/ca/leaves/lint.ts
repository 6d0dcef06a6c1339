// Lints a leaf before it is released: parses the DER again and compares it with the expected
// contents. A certificate cannot be taken back, and a faulty RSA signature would leak the CA key
// (Boneh, DeMillo, Lipton 1997).
// Invariant: every check reads the finished bytes, not the plan they were built from.
// Never here: building certificates.

import { equalBytes } from '../../../core/lib/bytes.ts';
import {
  type Identifier,
  identifierKey,
  sortIdentifiers,
} from '../../../core/lib/names/identifier.ts';
import { isAltName } from '../../../core/lib/names/name-types.ts';
import { sequence, time } from '../../../io/pki/der.ts';
import { isDer } from '../../../io/pki/der-reader.ts';
import { type Certificate, parseCertificate } from '../../../io/pki/x509/certificate.ts';
import {
  type Extension,
  findExtension,
  readAltNames,
  readBasicConstraints,
  readKeyUsage,
  readSubjectKeyIdentifier,
} from '../../../io/pki/x509/extension-reader.ts';
import { authorityKeyIdentifier, KEY_USAGE } from '../../../io/pki/x509/extensions.ts';
import { type Issuer, keyIdOf } from '../../../io/pki/x509/issuer.ts';
import { commonNamesOf, isEmptyName } from '../../../io/pki/x509/name.ts';
import { dottedOid, type OidName } from '../../../io/pki/x509/oids.ts';
import type { PublicKey } from '../../../io/pki/x509/public-key.ts';
import { attempt } from '../../../io/pki/x509/refusal.ts';
import { readPurposes } from '../chain/limits.ts';
import { leewayMs } from '../profile.ts';
import {
  commonNameCandidates,
  isSpellingOf,
  type LeafPolicy,
  leafKeyUsages,
  leafPurposes,
  leafSubject,
  policyClaims,
  urlExtensions,
  validityMsOf,
} from './leaf-policy.ts';
import { isTimeStampingOnly } from './purposes.ts';

/** The expected contents of the leaf. */
export interface Expectation {
  readonly issuer: Issuer;
  readonly policy: LeafPolicy;
  /** Canonical and sorted. */
  readonly identifiers: readonly Identifier[];
  /** The CN of a manual request. */
  readonly commonName?: string | undefined;
  readonly publicKey: PublicKey;
}

type Check = (certificate: Certificate, expected: Expectation) => boolean;

/** The checks, cheapest first, each keyed by the statement that it verifies. */
export const CHECKS: ReadonlyMap<string, Check> = new Map<string, Check>([
  ['the version is 3', ({ version }) => version === 3],
  ['the serial number is positive', ({ serial }) => /^0*[1-9a-f]/.test(serial)],
  ['the serial number is at most 20 bytes', ({ serial }) => serialBytes(serial) <= 20],
  [
    'both signature algorithms match the CA key',
    ({ signedAlgorithm, signatureAlgorithm }, { issuer }) =>
      equalBytes(signedAlgorithm, signatureAlgorithm) &&
      equalBytes(signatureAlgorithm, issuer.key.signatureAlgorithm),
  ],
  [
    "the issuer matches the CA certificate's subject",
    ({ issuer }, expected) => equalBytes(issuer, expected.issuer.certificate.subject),
  ],
  [
    'times are encoded as RFC 5280 requires',
    ({ validity, notBeforeMs, notAfterMs }) =>
      equalBytes(validity, sequence(time(notBeforeMs), time(notAfterMs))),
  ],
  ['notBefore is before notAfter', ({ notBeforeMs, notAfterMs }) => notBeforeMs < notAfterMs],
  [
    "the validity period is within the policy's maximum",
    ({ notBeforeMs, notAfterMs }, { policy }) => {
      const validityMs = validityMsOf(policy);
      return notAfterMs - notBeforeMs <= validityMs + leewayMs(validityMs);
    },
  ],
  [
    "the validity period is within the CA certificate's",
    ({ notBeforeMs, notAfterMs }, { issuer: { certificate } }) =>
      notBeforeMs >= certificate.notBeforeMs && notAfterMs <= certificate.notAfterMs,
  ],
  ['the public key matches the CSR', ({ spki }, { publicKey }) => equalBytes(spki, publicKey.spki)],
  ['the extensions match the profile', hasProfileExtensions],
  [
    "subjectAltName matches the order's identifiers",
    ({ extensions }, { identifiers }) =>
      sameNames(altNames(extensions), identifiers.filter(isAltName)),
  ],
  ['the subject is empty or one of the names', hasProfileSubject],
  [
    'subjectAltName is critical exactly when the subject is empty',
    ({ extensions, subject }) =>
      (findExtension(extensions, 'subjectAltName')?.critical ?? false) === isEmptyName(subject),
  ],
  [
    'basicConstraints is critical and has CA:FALSE',
    ({ extensions }) => {
      const found = findExtension(extensions, 'basicConstraints');
      return found?.critical === true && !readBasicConstraints(found.value).ca;
    },
  ],
  ['keyUsage is critical and matches the key type', hasProfileKeyUsage],
  ['extKeyUsage matches the profile', hasProfilePurposes],
  [
    'the subject key identifier is the hash of the key',
    ({ extensions }, { publicKey }) => {
      const found = findExtension(extensions, 'subjectKeyIdentifier');
      return (
        found !== undefined &&
        equalBytes(readSubjectKeyIdentifier(found.value), keyIdOf(publicKey.bits))
      );
    },
  ],
  [
    'the authority key identifier matches the CA certificate',
    ({ extensions }, { issuer }) => holds(extensions, authorityKeyIdentifier(issuer.keyId)),
  ],
  [
    'the CRL, OCSP and issuer URLs match the configuration',
    ({ extensions }, { policy }) =>
      urlExtensions(policy).every((pointer) => holds(extensions, pointer)),
  ],
  ['the encoding is DER', ({ der }) => isDer(der)],
  ['the signature verifies', ({ tbs, signature }, { issuer }) => issuer.key.verify(tbs, signature)],
]);

/** The statements of the failed checks; empty if the certificate may be released. */
export function lintLeaf(der: Uint8Array, expected: Expectation): readonly string[] {
  const reading = attempt('the certificate', () => {
    const certificate = parseCertificate(der);
    return [...CHECKS].filter(([, check]) => !check(certificate, expected)).map(([name]) => name);
  });
  return reading.ok ? reading.value : [`the certificate can be parsed (${reading.reason})`];
}

function serialBytes(serial: string): number {
  const needsZero = Number.parseInt(serial.slice(0, 2), 16) >= 0x80;
  return serial.length / 2 + (needsZero ? 1 : 0);
}

function hasProfileExtensions(
  { extensions }: Certificate,
  { policy, identifiers }: Expectation,
): boolean {
  const wanted: OidName[] = [
    'keyUsage',
    'extKeyUsage',
    'basicConstraints',
    'subjectKeyIdentifier',
    'authorityKeyIdentifier',
  ];
  if (identifiers.some(isAltName)) wanted.push('subjectAltName');
  return (
    extensions.length ===
      wanted.length + urlExtensions(policy).length + policyClaims(policy).length &&
    policyClaims(policy).every((claim) => holds(extensions, claim)) &&
    wanted.every((name) => findExtension(extensions, name) !== undefined)
  );
}

function hasProfileSubject(
  { subject }: Certificate,
  { identifiers, policy, commonName: manual }: Expectation,
): boolean {
  if (policy.keptSubject !== undefined) return equalBytes(subject, policy.keptSubject);
  const own = identifiers.find((name) => !isAltName(name));
  if (own !== undefined) {
    return !isEmptyName(subject) && equalBytes(subject, leafSubject(policy, own.value));
  }
  const isManual = manual !== undefined && identifiers.some((name) => isSpellingOf(manual, name));
  const fitting = isManual ? [manual] : commonNameCandidates(identifiers);
  const isNameless = policy.needsEmptySubject || policy.terms?.hasCommonName === false;
  const [commonName, ...others] = commonNamesOf(subject, 'the subject');
  const isRight =
    isNameless || fitting.length === 0
      ? commonName === undefined
      : others.length === 0 && fitting.some((name) => name === commonName);
  return isRight && equalBytes(subject, leafSubject(policy, commonName));
}

function hasProfileKeyUsage(
  { extensions }: Certificate,
  { publicKey, policy }: Expectation,
): boolean {
  const found = findExtension(extensions, 'keyUsage');
  const usages = leafKeyUsages(publicKey.kind, policy.terms);
  const wanted = usages.map((usage) => KEY_USAGE[usage]);
  return found?.critical === true && String(readKeyUsage(found.value)) === String(wanted);
}

function hasProfilePurposes({ extensions }: Certificate, { policy }: Expectation): boolean {
  const found = findExtension(extensions, 'extKeyUsage');
  const wanted = leafPurposes(policy);
  if (found?.critical !== isTimeStampingOnly(wanted)) return false;
  return String([...readPurposes(found.value)]) === String(wanted.map(dottedOid));
}

function altNames(extensions: readonly Extension[]): Identifier[] {
  const found = findExtension(extensions, 'subjectAltName');
  return found === undefined ? [] : readAltNames(found.value, 'the certificate');
}

/** Compares lists, not sets, so that a duplicate name is caught. */
function sameNames(found: readonly Identifier[], wanted: readonly Identifier[]): boolean {
  const sorted = sortIdentifiers(wanted);
  return (
    found.length === sorted.length &&
    found.every((name, index) => identifierKey(name) === identifierKey(sorted[index]!))
  );
}

function holds(extensions: readonly Extension[], wanted: Uint8Array): boolean {
  return extensions.some(({ bytes }) => equalBytes(bytes, wanted));
}
