// Chooses the names of a manually issued certificate from the operator's, the CSR's, and those of
// the certificate that it renews. The core's gate then decides whether they are allowed.
// Invariant: an identity is taken from a CSR only if the profile has a pattern for its type.
// Whatever the CSR asks for is either in the certificate or reported as left out.

import {
  allowsIdentities,
  hasPatternFor,
  matchesPattern,
} from '../../../core/features/ca/name-patterns.ts';
import { type IdentifierType, identifierKey } from '../../../core/lib/names/identifier.ts';
import { IDENTITY_TYPES, NAME_TYPES, splitPrefix } from '../../../core/lib/names/name-types.ts';
import { hostInCommonName } from '../../../core/lib/names/person.ts';
import { TAG } from '../../../io/pki/der.ts';
import { readDer } from '../../../io/pki/der-reader.ts';
import {
  altNameLabel,
  keyUsageLabel,
  oidName,
  purposeLabel,
  subjectLabel,
} from '../../../io/pki/x509/csr-labels.ts';
import { subjectFields } from '../../../io/pki/x509/csr-parts.ts';
import type { RawName } from '../../../io/pki/x509/general-name.ts';
import { type ManualCsr, readName, type WrittenName } from '../../../io/pki/x509/manual-csr.ts';
import { MAX_NAME_PART } from '../../../io/pki/x509/name.ts';
import { dottedOid } from '../../../io/pki/x509/oids.ts';
import { unwrapOrRefuse } from '../../../io/pki/x509/refusal.ts';
import {
  isSpellingOf,
  type LeafNames,
  type LeafPolicy,
  leafCommonName,
  leafKeyUsages,
  leafPurposes,
  leafSubject,
} from './leaf-policy.ts';

/** The `allowed_identifiers` of the request's profile. */
type Patterns = readonly string[];

export interface LeafContents {
  readonly subject: readonly string[];
  readonly keyUsages: readonly string[];
  readonly extendedKeyUsages: readonly string[];
  /** What the CSR asks for and the certificate lacks. */
  readonly ignored: readonly string[];
}

/**
 * Combines the CSR's names with the operator's. The CN is the operator's, or the CSR's, or else the first
 * name that fits. Throws X509Refusal.
 */
export function chooseNames(
  csr: ManualCsr,
  added: readonly WrittenName[],
  replacesNames: boolean,
  patterns: Patterns = [],
): LeafNames {
  const all = replacesNames ? added : [...added, ...namesInCsr(csr, added, patterns)];
  const holder = all.find(({ name }) => name.type === 'cn');
  const altNames = all.filter(({ name }) => name.type !== 'cn');
  const identifiers = altNames.map(({ name }) => name);
  const usable = altNames.filter(({ name }) => !IDENTITY_TYPES.includes(name.type));
  const spellsAltName = (text: string) => usable.some(({ name }) => isSpellingOf(text, name));
  if (holder !== undefined) {
    // A common name that repeats a SAN is no name of its own.
    return spellsAltName(holder.name.value)
      ? { identifiers, commonName: holder.name.value }
      : { identifiers: [holder.name, ...identifiers] };
  }
  const commonName = [...csr.commonNames, ...usable]
    .map(({ text, name }) => (isSpellingOf(text, name) ? text : name.value))
    .find((text) => text.length <= MAX_NAME_PART && spellsAltName(text));
  return { identifiers, commonName };
}

/**
 * Whether an operator's first name, such as "Jane Doe" or `jdoe`, is the common name. A mistyped hostname,
 * address or URI is not, so that it is refused for what it is.
 */
export function isMeantAsCommonName(text: string, patterns: Patterns): boolean {
  const hasOtherType =
    splitPrefix(text).type || /@|:\/\/|^urn:/i.test(text) || hostInCommonName(text);
  if (hasOtherType || !hasPatternFor(patterns, 'cn')) return false;
  const reading = readName(text);
  return !(reading.ok && matchesPattern(patterns, reading.value));
}

/** Throws X509Refusal if the name is invalid. */
export function toWritten({ type, text }: RawName): WrittenName {
  return { text, name: unwrapOrRefuse(NAME_TYPES[type].read(text)) };
}

/** What the certificate for a CSR contains under this policy, and what it leaves out. */
export function describeLeaf(csr: ManualCsr, names: LeafNames, policy: LeafPolicy): LeafContents {
  const name = leafSubject(policy, leafCommonName(policy, names));
  const subject = subjectFields(readDer(name, TAG.sequence, 'the subject')).map(subjectLabel);
  const keyUsages = leafKeyUsages(csr.publicKey.kind, policy.terms);
  const extendedKeyUsages = leafPurposes(policy).map(dottedOid).map(oidName);
  const certified = new Set(names.identifiers.map(identifierKey));
  const identities = csr.identities.filter(({ type, text }) => {
    const reading = NAME_TYPES[type].read(text);
    return reading.ok && certified.has(identifierKey(reading.value));
  });
  const included = new Set([
    ...subject,
    ...identities.map(({ label }) => label),
    ...keyUsages.map(keyUsageLabel),
    ...extendedKeyUsages.map(purposeLabel),
  ]);
  const omitted = csr.altNames.filter(({ name }) => !certified.has(identifierKey(name)));
  const ignored = [
    ...omitted.map(({ text }) => altNameLabel(text)),
    ...csr.requested.filter((label) => !included.has(label)),
  ];
  return { subject, keyUsages, extendedKeyUsages, ignored };
}

function namesInCsr(
  csr: ManualCsr,
  added: readonly WrittenName[],
  patterns: Patterns,
): readonly WrittenName[] {
  const allowsHosts = patterns.length === 0 || patterns.some((text) => !text.startsWith('email:'));
  if (allowsHosts && !allowsIdentities(patterns)) {
    const own = [...csr.commonNames, ...csr.altNames];
    // Next to a host, an email address in a CSR is the administrator's contact.
    const hasHost = [...added, ...own].some(({ name }) => name.type !== 'email');
    return own.filter(({ name }) => !hasHost || name.type !== 'email');
  }
  const hasHolder = added.some(({ name }) => name.type === 'cn');
  const takes = (type: IdentifierType) =>
    hasPatternFor(patterns, type) && !(type === 'cn' && hasHolder);
  return [
    // A CN such as `jdoe` is a hostname only if a pattern says so.
    ...csr.commonNames.filter(({ name }) => !hasHolder && matchesPattern(patterns, name)),
    ...csr.altNames.filter(({ name }) => takes(name.type)),
    ...csr.identities.filter(({ type }) => takes(type)).map(toWritten),
  ];
}
