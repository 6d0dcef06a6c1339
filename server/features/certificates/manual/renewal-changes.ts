// Describes how a renewal differs from the certificate that it renews.
// Invariant: a preview reports the same as the renewal itself, because both compare the signer's plan.

import { shortSerial } from '../../../../core/lib/serial.ts';
import type { Certificate, CertificatePlan } from '../../../../io/pki/x509/certificate.ts';
import { compareCertificates, plannedContents } from '../../../../io/pki/x509/compare.ts';
import { purposeLabel } from '../../../../io/pki/x509/csr-labels.ts';
import { findExtension } from '../../../../io/pki/x509/extension-reader.ts';
import { extensionItems } from '../../../../io/pki/x509/field-items.ts';
import { isSignedBy } from '../../../../io/pki/x509/signed-by.ts';
import type { LeafPolicy } from '../../../ca/leaves/leaf-policy.ts';
import type { LeafContents } from '../../../ca/leaves/manual-names.ts';
import type { Authorities } from '../../ca/issuers.ts';
import type { Renewed } from './request.ts';
import type { Previewed } from './schemas.ts';

/** These change with the CA's key, as they do for ACME clients. */
const ISSUER_FIELDS = ['issuer', 'crlDistributionPoints', 'authorityInfoAccess'];

/** Whether Akamu issued `old` with any key of the CA that has this issuer. */
export function staysWithCa(old: Renewed, issuerId: string, authorities: Authorities): boolean {
  if (old.isImported) return false;
  return [...authorities.values()]
    .map(({ history }) => history?.issuers ?? [])
    .filter((issuers) => issuers.some(({ id }) => id === issuerId))
    .flat()
    .some(({ certificates }) => certificates.some((each) => isSignedBy(old, each)));
}

export function renewalChanges(
  old: Certificate,
  plan: CertificatePlan,
  contents: LeafContents,
  { needsEmptySubject }: LeafPolicy,
  isSameCa: boolean,
): Pick<Previewed, 'ignored' | 'added' | 'warnings'> {
  const differences = compareCertificates(old, plannedContents(plan)).filter(
    ({ kind, field }) => !(isSameCa && kind === 'changed' && ISSUER_FIELDS.includes(field)),
  );
  const dropped = differences.flatMap(({ kind, items }) => (kind === 'dropped' ? items : []));
  const eku = findExtension(old.extensions, 'extKeyUsage');
  const purposes = eku && extensionItems(eku.oid, eku.value);
  const added =
    purposes && contents.extendedKeyUsages.filter((name) => !purposes.has(purposeLabel(name)));
  // The old file may have been replaced by now.
  const keepSubject = `to keep the subject, renew ${shortSerial(old.serial)} with a profile that has subject.keep_on_renewal = true`;
  return {
    ignored: [...new Set([...contents.ignored, ...dropped])],
    ...(added && { added }),
    warnings: differences.map(({ kind, field, message }) => {
      return {
        kind,
        field,
        message,
        fix: field === 'subject' && !needsEmptySubject ? keepSubject : null,
      };
    }),
  };
}
