// Compares the contents of a manually issued certificate with its CSR.
// Invariant: whatever the CSR asks for is either in the certificate or reported as left out.

import { identifierKey } from '../../../core/lib/names/identifier.ts';
import { NAME_TYPES } from '../../../core/lib/names/name-types.ts';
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
import type { ManualCsr } from '../../../io/pki/x509/manual-csr.ts';
import { dottedOid } from '../../../io/pki/x509/oids.ts';
import {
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
