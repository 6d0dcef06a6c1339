// Whether a peer's certificate is the one that its serial number names. A serial number follows from
// an order, its CSR and the period (core/contract/issuance.ts), so two records of one number say
// the same of all that; they may only hold two signatures over it. And what they hold has to be
// that certificate. Invariant: no record of an honest node is found fault with, on whatever side of
// a partition it was made, and what is held of a certificate stays as it is. Never here: whether a
// CA has signed it: whoever has its key can have it sign anything.

import type { CertificateFacts, Primitives } from '../contract/primitives.ts';
import { sameJson } from '../crdt/canonical.ts';
import type { Record } from '../crdt/record.ts';
import { fromBase64 } from '../lib/bytes.ts';
import { type CertificateSpec, certificateSpec } from './records.ts';

/**
 * `certificate.made` when a record that passed `faultOf` is not the certificate that it names;
 * `held`: ours of the same number, if there is one.
 */
export function falseCertificate(
  theirs: Record,
  held: Record | undefined,
  { readCertificate }: Pick<Primitives, 'readCertificate'>,
): 'certificate.made' | undefined {
  if (theirs.kind !== 'certificate' || theirs.fields['made'] === undefined) return undefined;
  const made = certificateSpec(theirs);
  const ours = held?.fields['made'] === undefined ? undefined : certificateSpec(held);
  if (ours !== undefined && ours.der === made.der && saysTheSame(made, ours)) return undefined;
  const bytes = fromBase64(made.der);
  const reading = bytes && readCertificate(bytes);
  const isGenuine =
    reading?.ok === true && reading.value.serial === theirs.id && saysTheSame(made, reading.value);
  return isGenuine ? undefined : 'certificate.made';
}

/** A node that believed in an early end would let go of a certificate, and of its revocation. */
function saysTheSame(made: CertificateSpec, facts: Omit<CertificateFacts, 'serial'>): boolean {
  return (
    made.spkiHash === facts.spkiHash &&
    made.notBeforeMs === facts.notBeforeMs &&
    made.notAfterMs === facts.notAfterMs
  );
}

/**
 * Whether two records of one certificate say different things of it: whose it is, or for which names.
 * Of two honest nodes one has been lied to, and nothing shows which.
 */
export function isDisputed(theirs: Record, held: Record | undefined): boolean {
  if (theirs.kind !== 'certificate' || theirs.fields['made'] === undefined) return false;
  if (held?.fields['made'] === undefined) return false;
  const { der: _, ...facts } = certificateSpec(theirs);
  const { der: __, ...known } = certificateSpec(held);
  return !sameJson(facts as never, known as never);
}
