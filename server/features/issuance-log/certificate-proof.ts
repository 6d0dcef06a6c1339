// The signature value of a Merkle Tree Certificate (MTC, Certificate Format): an inclusion proof
// from its entry to a subtree of the log, and the subtree's signatures. Verifying it (MTC,
// Verifying Certificate Signatures) replaces the usual signature check and nothing else.
// Invariant: verification follows the draft step by step and needs only the anchor.
// Never here: whether a certificate is expired or revoked.

import {
  certificateEntry,
  type EntryExtension,
  encodeEntry,
  encodeExtensions,
  readExtensions,
} from '../../../core/features/issuance-log/entry.ts';
import { FORMAT } from '../../../core/features/issuance-log/format.ts';
import { hashFromInclusion, type Proof } from '../../../core/features/issuance-log/proof.ts';
import type { Interval } from '../../../core/features/issuance-log/subtree.ts';
import { FieldReader, uint, vector } from '../../../core/features/issuance-log/tls-encoding.ts';
import { entryHash } from '../../../core/features/issuance-log/tree-hash.ts';
import { encodeTrustAnchorId, logIdOf } from '../../../core/features/issuance-log/trust-anchor.ts';
import { concatBytes, equalBytes } from '../../../core/lib/bytes.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { type Certificate, parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { refuse } from '../../../io/pki/x509/refusal.ts';
import { authorityName, type LogAuthority } from './authority-certificate.ts';
import { isSubtreeSigned } from './cosignature.ts';
import { isFromLog, logEntryOf } from './entry.ts';

export interface CertificateProof {
  /** The log entry's extensions. */
  readonly extensions: readonly EntryExtension[];
  readonly subtree: Interval;
  readonly inclusion: Proof;
  /** Sorted in ascending order by the binary form of the cosigner's id. */
  readonly signatures: readonly SubtreeSignature[];
}

export interface SubtreeSignature {
  readonly cosigner: Uint8Array;
  readonly signature: Uint8Array;
}

const { hashBytes } = FORMAT;
const INDEX_BITS = 48n;

export function encodeProof(proof: CertificateProof): Uint8Array {
  const { extensions, subtree, inclusion, signatures } = proof;
  const lines = [...signatures].sort((a, b) => compareIds(a.cosigner, b.cosigner));
  return concatBytes(
    encodeExtensions(extensions),
    uint(subtree.start, 6),
    uint(subtree.end, 6),
    vector(2, ...inclusion),
    vector(2, ...lines.flatMap((each) => [vector(1, each.cosigner), vector(2, each.signature)])),
  );
}

/** Undefined for everything that a parser must reject. */
export function readProof(bytes: Uint8Array): CertificateProof | undefined {
  const fields = new FieldReader(bytes);
  const extensions = readExtensions(fields.vector(2));
  const start = fields.uint(6);
  const end = fields.uint(6);
  const hashes = fields.vector(2);
  const signatures = readSignatures(fields.vector(2));
  if (!extensions || start === undefined || end === undefined || !hashes || !signatures) return;
  if (!fields.isDone || hashes.length % hashBytes !== 0) return undefined;
  const inclusion = Array.from({ length: hashes.length / hashBytes }, (_, at) => {
    return hashes.subarray(at * hashBytes, (at + 1) * hashBytes);
  });
  return { extensions, subtree: { start, end }, inclusion, signatures };
}

function readSignatures(content: Uint8Array | undefined): readonly SubtreeSignature[] | undefined {
  if (content === undefined) return undefined;
  const signatures: SubtreeSignature[] = [];
  const fields = new FieldReader(content);
  while (!fields.isDone) {
    const cosigner = fields.vector(1);
    const signature = fields.vector(2);
    if (!cosigner?.length || signature === undefined) return undefined;
    const before = signatures.at(-1)?.cosigner;
    if (before !== undefined && compareIds(before, cosigner) >= 0) return undefined;
    signatures.push({ cosigner, signature });
  }
  return signatures;
}

/** Shorter ones come first. */
function compareIds(a: Uint8Array, b: Uint8Array): number {
  return a.length - b.length || Buffer.compare(a, b);
}

/** The log entry for a DER certificate, signed or MTC. Throws X509Refusal or DerError. */
export function entryOf(der: Uint8Array): Uint8Array {
  const certificate = parseCertificate(der);
  if (!isFromLog(certificate)) return certificateEntry(sha256, der);
  const proof = readProof(certificate.signature);
  return proof === undefined
    ? refuse("the certificate's proof is truncated or corrupted")
    : provenEntry(certificate, proof);
}

/** Its possible entries: a log that did not issue an MTC records it as an ordinary certificate. */
export function entriesFor(der: Uint8Array): readonly Uint8Array[] {
  const own = entryOf(der);
  const ordinary = certificateEntry(sha256, der);
  return equalBytes(own, ordinary) ? [own] : [own, ordinary];
}

function provenEntry({ tbs }: Certificate, { extensions }: CertificateProof): Uint8Array {
  return encodeEntry({ extensions, type: FORMAT.certificateEntry, data: logEntryOf(tbs) });
}

/** Why a certificate's proof is invalid for this log's CA; undefined if it is valid. */
export function proofError(authority: LogAuthority, certificate: Certificate): string | undefined {
  if (!isFromLog(certificate)) return 'it has a CA signature instead of a log inclusion proof';
  if (!equalBytes(certificate.signatureAlgorithm, certificate.signedAlgorithm)) {
    return 'its two signature algorithms differ';
  }
  const proof = readProof(certificate.signature);
  if (proof === undefined) return 'its proof is truncated or corrupted';
  const serial = BigInt(`0x${certificate.serial}`);
  const [first, last] = authority.serials;
  if (serial < first || serial > last) return "its serial number is outside this log's range";
  if (!equalBytes(certificate.issuer, authorityName(authority.id))) {
    return 'its issuer is a different CA';
  }
  const index = Number(BigInt.asUintN(Number(INDEX_BITS), serial));
  const entry = provenEntry(certificate, proof);
  const hash = hashFromInclusion(
    sha256,
    { index, entry: entryHash(sha256, entry), subtree: proof.subtree },
    proof.inclusion,
  );
  if (hash === undefined) return 'its proof does not lead to a subtree of the log';
  const id = encodeTrustAnchorId(authority.id);
  const own = proof.signatures.find(({ cosigner }) => equalBytes(cosigner, id));
  if (own === undefined) return "its proof is not signed by the log's CA";
  const cosigner = { id: authority.id, publicKey: authority.publicKey.bits };
  const log = logIdOf(authority.id, Number(serial >> INDEX_BITS));
  const subtree = { ...proof.subtree, hash };
  if (isSubtreeSigned(cosigner, log, subtree, own.signature)) return undefined;
  return 'it was modified, or its proof is signed by a different key';
}
