// Checks that a certificate record matches its serial number. The serial is derived from the
// order, the CSR and the validity (core/features/ca/issuance.ts), so two records with the same serial
// can differ only in the signature, and the DER must match the record. The CA's signature is not
// verified: a node that has the CA's key can sign anything.
// Invariant: a node stores no record that fails this check, because released nodes reject it.

import type { StoredRecord } from '../../../crdt/record.ts';
import { fromBase64 } from '../../../lib/bytes.ts';
import type { CertificateInfo, Primitives } from '../../../lib/primitives.ts';
import { CERTIFICATE } from './kinds.ts';
import { type CertificateSpec, certificateSpec } from './records.ts';

/**
 * Returns `certificate.made` if a well-formed record does not match the certificate it names.
 * `held` is this node's record with the same serial, if any.
 */
export function findCertificateMismatch(
  theirs: StoredRecord,
  held: StoredRecord | undefined,
  { readCertificate }: Pick<Primitives, 'readCertificate'>,
): 'certificate.made' | undefined {
  if (theirs.kind !== 'certificate' || !CERTIFICATE.read(theirs, 'made')) return undefined;
  const spec = certificateSpec(theirs);
  const ours = held && CERTIFICATE.read(held, 'made');
  if (ours !== undefined && ours.der === spec.der && matchesSpec(spec, ours)) return undefined;
  const bytes = fromBase64(spec.der);
  const reading = bytes && readCertificate(bytes);
  const isGenuine =
    reading?.ok === true && reading.value.serial === theirs.id && matchesSpec(spec, reading.value);
  return isGenuine ? undefined : 'certificate.made';
}

/** A node that accepted a false early expiry would discard the certificate and its revocation. */
export function matchesSpec(spec: CertificateSpec, info: Omit<CertificateInfo, 'serial'>): boolean {
  return (
    spec.spkiHash === info.spkiHash &&
    spec.notBeforeMs === info.notBeforeMs &&
    spec.notAfterMs === info.notAfterMs
  );
}
