// How a previewed certificate differs from an expired one. The server compares only the certificates
// that it has, so this works from the preview's labels.

import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import { keyUsageLabel, purposeLabel } from '../../../../io/pki/x509/csr-labels.ts';
import { extensionItems, subjectItems } from '../../../../io/pki/x509/field-items.ts';
import { OID } from '../../../../io/pki/x509/oids.ts';
import { unlessMalformed } from '../../../../io/pki/x509/refusal.ts';
import { printable } from '../../../../io/printable.ts';
import type { Previewed } from '../api/schemas/manual.ts';

export interface Changes {
  readonly sentences: readonly string[];
  /** For choosing a profile. Zero if the subject and the EKUs stay. */
  readonly distance: number;
}

/** The names are kept, and the CA sets the others. */
const NOT_COMPARED: readonly string[] = [
  OID.subjectAltName,
  OID.subjectKeyIdentifier,
  OID.authorityKeyIdentifier,
  OID.crlDistributionPoints,
  OID.authorityInfoAccess,
];

export function changesFrom(old: Certificate, preview: Previewed): Changes {
  // An older server does not send these.
  const { subject = [], keyUsages = [], extendedKeyUsages = [] } = preview;
  const oldSubject = [...(unlessMalformed(() => subjectItems(old.subject))?.values() ?? [])];
  const isSameSubject = oldSubject.join() === subject.join();
  const oldPurposes = labelsOf(old, (oid) => oid === OID.extKeyUsage);
  const purposes = extendedKeyUsages.map(purposeLabel);
  const added = oldPurposes.length === 0 ? [] : without(purposes, oldPurposes);
  const omitted = without(
    labelsOf(old, (oid) => !NOT_COMPARED.includes(oid)),
    [...keyUsages.map(keyUsageLabel), ...purposes],
  );
  const sentences = [
    !isSameSubject &&
      `Its subject would be ${listed(subject)} instead of ${listed(oldSubject)}. ` +
        "If software identifies the holder by the whole subject, update it, or set the profile's subject fields.",
    omitted.length > 0 && `It would omit ${listed(omitted)}.`,
    added.length > 0 && `It would add ${listed(added)}.`,
  ];
  // One EKU counts for more than the subject.
  const otherPurposes = added.length + without(oldPurposes, purposes).length;
  return {
    sentences: sentences.filter((sentence) => sentence !== false),
    distance: 2 * otherPurposes + (isSameSubject ? 0 : 1),
  };
}

function labelsOf({ extensions }: Certificate, isWanted: (oid: string) => boolean) {
  return extensions
    .filter(({ oid }) => isWanted(oid))
    .flatMap(({ oid, value }) => {
      return unlessMalformed(() => [...extensionItems(oid, value).values()]) ?? `extension ${oid}`;
    });
}

function without(labels: readonly string[], others: readonly string[]): readonly string[] {
  return labels.filter((label) => !others.includes(label));
}

function listed(labels: readonly string[]): string {
  return labels.map((label) => printable(label)).join(', ') || 'empty';
}
