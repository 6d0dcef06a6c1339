// Stores a parent's CRL as CA files, and reads it back. Earlier releases serve any CRL that they can
// read, and replicate only small files. So a CRL that is large, or unfit to be served, is stored in
// parts, under a label that they ignore.
// Invariant: parts count only once they add up to the CRL whose hash they carry.

import { hash } from 'node:crypto';
import { type CaFile, MAX_CA_FILE_LENGTH } from '../../../../../core/features/ca/files.ts';
import { toHex } from '../../../../../core/lib/bytes.ts';
import { CRL_LABEL } from '../../../../../core/lib/pem.ts';
import { fromPem, toPem } from '../../../../../io/pki/pem.ts';
import { isServable, type ParentCrl, type ReceivedCrl } from '../chain/parent-crl.ts';

/** In DER: about 5,000 entries. Every node parses it again at each change to a CA. */
export const MAX_PARENT_CRL_BYTES: number = 256 * 1024;
export const TOO_LARGE: string = `is too large to replicate (over ${MAX_PARENT_CRL_BYTES / 1024} KiB)`;

/** It contains the label of a CRL, by which the journal recognizes the files that it must keep. */
const PART_LABEL = `AKAMU ${CRL_LABEL} PART`;
/** A part is the SHA-256 hash of the CRL, its index in one byte, and up to this many bytes. */
const PART_BYTES = 10_000;
const HASH_BYTES = 32;

/** The PEM texts of its files. It must have at most `MAX_PARENT_CRL_BYTES`. */
export function crlFiles(crl: ParentCrl): readonly string[] {
  const { der, receivedMs } = crl;
  const whole = toPem(CRL_LABEL, der);
  if (whole.length <= MAX_CA_FILE_LENGTH && isServable(crl, receivedMs)) return [whole];
  const digest = hash('sha256', der, 'buffer');
  return Array.from({ length: Math.ceil(der.length / PART_BYTES) }, (_, index) => {
    const content = der.subarray(index * PART_BYTES, (index + 1) * PART_BYTES);
    return toPem(PART_LABEL, Buffer.concat([digest, Uint8Array.of(index), content]));
  });
}

/** The CRLs in these files, each once, with the time of its first arrival. None is verified. */
export function crlsInFiles(files: readonly Pick<CaFile, 'pem' | 'atMs'>[]): ReceivedCrl[] {
  const crls = new Map<string, ReceivedCrl>();
  const parts = new Map<string, Uint8Array[]>();
  const candidates = files.filter(({ pem }) => pem.includes(CRL_LABEL));
  for (const { pem, atMs } of candidates.sort((a, b) => a.atMs - b.atMs)) {
    for (const { label, der: block } of fromPem(pem)) {
      const der = label === PART_LABEL ? addPart(parts, block) : label === CRL_LABEL && block;
      if (!der) continue;
      const digest = hash('sha256', der);
      if (!crls.has(digest)) crls.set(digest, { der, receivedMs: atMs });
    }
  }
  return [...crls.values()];
}

/** The CRLs in a PEM text, as DER. */
export function crlsInPem(pem: string): readonly Uint8Array[] {
  return fromPem(pem).flatMap(({ label, der }) => (label === CRL_LABEL ? [der] : []));
}

/** Returns the CRL if this part completes it. */
function addPart(parts: Map<string, Uint8Array[]>, part: Uint8Array): Uint8Array | undefined {
  const digest = toHex(part.subarray(0, HASH_BYTES));
  const contents = parts.get(digest) ?? [];
  contents[part[HASH_BYTES] ?? 0] ??= part.subarray(HASH_BYTES + 1);
  parts.set(digest, contents);
  // `flat` skips the parts that have not arrived.
  const der = Buffer.concat(contents.flat());
  return hash('sha256', der) === digest ? der : undefined;
}
