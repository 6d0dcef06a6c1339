// Converts between a Merkle Tree Certificate and its log entry (MTC, Log Entries and Certificate
// Format). The entry is the TBSCertificate with a hash in place of the key, and without the fields
// that depend on its position in the log.
// Invariant: the conversion round-trips byte for byte.

import { concatBytes } from '../../../core/lib/bytes.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { bitString, contextTag, integer, octetString, sequence, TAG } from '../../../io/pki/der.ts';
import { DerReader, readSequence } from '../../../io/pki/der-reader.ts';
import {
  type Certificate,
  type CertificatePlan,
  encodeTbs,
  parseCertificate,
} from '../../../io/pki/x509/certificate.ts';
import { encodedOid } from '../../../io/pki/x509/oids.ts';

export const MTC_OID = {
  /** RFC 9925 §3.1: id-alg-unsigned. */
  unsigned: '1.3.6.1.5.5.7.6.36',
  /** MTC, Certificate Format: id-alg-mtcProof, provisional until IANA assigns it. */
  proof: '1.3.6.1.4.1.44363.47.0',
  /** MTC, CA Identifiers: id-rdna-trustAnchorID, provisional; until then it holds a UTF8String. */
  trustAnchorId: '1.3.6.1.4.1.44363.47.1',
  /** MTC, Representing CAs: id-pe-mtcCertificationAuthority, provisional. */
  authority: '1.3.6.1.4.1.44363.47.2',
  /** mtc-tlog, Parameters: id-mtcTlogPrefixURL. */
  prefixUrl: '1.3.6.1.4.1.64829.2.1',
} as const;

export const PROOF_ALGORITHM: Uint8Array = sequence(encodedOid(MTC_OID.proof));

/** The contents octets of a plan's TBSCertificateLogEntry, which has no serial number. */
export function planLogEntry(plan: Omit<CertificatePlan, 'serial'>): Uint8Array {
  return logEntryOf(encodeTbs({ ...plan, serial: Uint8Array.of(0) }, PROOF_ALGORITHM));
}

/** Like `planLogEntry`, but from a TBSCertificate. Throws DerError. */
export function logEntryOf(tbs: Uint8Array): Uint8Array {
  const what = 'the certificate';
  const fields = readSequence(tbs, what);
  const version = fields.optional(contextTag(0, 'constructed'), 'the version');
  fields.next(TAG.integer, 'the serial number');
  fields.next(TAG.sequence, 'the signed algorithm');
  const names = ['the issuer', 'the validity', 'the subject'];
  const same = names.map((name) => fields.next(TAG.sequence, name).bytes);
  const spki = fields.next(TAG.sequence, 'the public key');
  const algorithm = new DerReader(spki.content, 'the public key').next(TAG.sequence, 'its kind');
  const rest: Uint8Array[] = [];
  while (!fields.done) rest.push(fields.any('an extension').bytes);
  return concatBytes(
    ...(version === undefined ? [] : [version.bytes]),
    ...same,
    algorithm.bytes,
    octetString(sha256(spki.bytes)),
    ...rest,
  );
}

/** The whole certificate as DER. `entry` is from `planLogEntry`; `spki` is the key it hashes. */
export function certificateOfEntry(
  entry: Uint8Array,
  spki: Uint8Array,
  serial: bigint,
  proof: Uint8Array,
): Uint8Array {
  const fields = new DerReader(entry, 'the entry');
  const version = fields.next(contextTag(0, 'constructed'), 'the version').bytes;
  const names = ['the issuer', 'the validity', 'the subject'];
  const same = names.map((name) => fields.next(TAG.sequence, name).bytes);
  fields.next(TAG.sequence, 'the kind of the key');
  fields.next(TAG.octetString, 'the hash of the key');
  const rest: Uint8Array[] = [];
  while (!fields.done) rest.push(fields.any('an extension').bytes);
  const tbs = sequence(version, integer(serial), PROOF_ALGORITHM, ...same, spki, ...rest);
  return sequence(tbs, PROOF_ALGORITHM, bitString(proof));
}

/** The certificate fields in an entry: all but the key, serial number and proof. */
export function readLogEntry(
  entry: Uint8Array,
): Pick<Certificate, 'notBeforeMs' | 'notAfterMs' | 'subject' | 'extensions'> {
  return parseCertificate(certificateOfEntry(entry, sequence(), 0n, new Uint8Array(0)));
}

/** Whether a certificate carries a log proof instead of a signature. */
export function isFromLog({ signedAlgorithm }: { readonly signedAlgorithm: Uint8Array }): boolean {
  return Buffer.compare(signedAlgorithm, PROOF_ALGORITHM) === 0;
}
