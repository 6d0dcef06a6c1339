// Chooses the names of a manually issued certificate, and compares its contents with the CSR.
// Invariant: whatever the CSR asks for is either in the certificate or reported as left out.

import { type Identifier, identifierKey } from '../../../../../core/lib/names/identifier.ts';
import { TAG } from '../../../../../io/pki/der.ts';
import { readDer } from '../../../../../io/pki/der-reader.ts';
import {
  altNameLabel,
  keyUsageLabel,
  oidName,
  purposeLabel,
  subjectLabel,
} from '../../../../../io/pki/x509/csr-labels.ts';
import { subjectFields } from '../../../../../io/pki/x509/csr-parts.ts';
import type { ManualCsr, WrittenName } from '../../../../../io/pki/x509/manual-csr.ts';
import { MAX_NAME_PART } from '../../../../../io/pki/x509/name.ts';
import { dottedOid } from '../../../../../io/pki/x509/oids.ts';
import {
  isSpellingOf,
  type LeafNames,
  type LeafPolicy,
  leafCommonName,
  leafKeyUsages,
  leafPurposes,
  leafSubject,
} from './leaf-policy.ts';

export interface LeafContents {
  readonly subject: readonly string[];
  readonly keyUsages: readonly string[];
  readonly extendedKeyUsages: readonly string[];
  /** What the CSR asks for and the certificate lacks. */
  readonly ignored: readonly string[];
}

/** Combines the CSR's names with the operator's. The CN is the CSR's, or else the first name given. */
export function chooseNames(
  csr: ManualCsr,
  added: readonly WrittenName[],
  replacesNames: boolean,
): LeafNames {
  const own = replacesNames ? [] : [...csr.commonNames, ...csr.altNames];
  // Next to a host, an email address in a CSR is the administrator's contact.
  const hasHost = [...added, ...own].some(({ name }) => name.type !== 'email');
  const used = [...added, ...own.filter(({ name }) => !hasHost || name.type !== 'email')];
  const identifiers = used.map(({ name }) => name);
  const commonName = [...csr.commonNames.filter(isAmong(identifiers)), ...used]
    .map(({ text, name }) => (isSpellingOf(text, name) ? text : name.value))
    .find((text) => text.length <= MAX_NAME_PART);
  return { identifiers, commonName };
}

/** What the certificate for a CSR contains under this policy, and what it leaves out. */
export function describeLeaf(csr: ManualCsr, names: LeafNames, policy: LeafPolicy): LeafContents {
  const name = leafSubject(policy, leafCommonName(policy, names));
  const subject = subjectFields(readDer(name, TAG.sequence, 'the subject')).map(subjectLabel);
  const keyUsages = leafKeyUsages(csr.publicKey.kind, policy.terms);
  const extendedKeyUsages = leafPurposes(policy).map(dottedOid).map(oidName);
  const included = new Set([
    ...subject,
    ...keyUsages.map(keyUsageLabel),
    ...extendedKeyUsages.map(purposeLabel),
  ]);
  const isCertified = isAmong(names.identifiers);
  const ignored = [
    ...csr.altNames.filter((each) => !isCertified(each)).map(({ text }) => altNameLabel(text)),
    ...csr.requested.filter((label) => !included.has(label)),
  ];
  return { subject, keyUsages, extendedKeyUsages, ignored };
}

function isAmong(identifiers: readonly Identifier[]): (written: WrittenName) => boolean {
  const keys = new Set(identifiers.map(identifierKey));
  return ({ name }) => keys.has(identifierKey(name));
}
