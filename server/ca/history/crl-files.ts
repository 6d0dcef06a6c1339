// Stores a parent's CRL as CA files, and reads it back. A CRL that is too large for one file, or unfit
// to be served, is stored in parts, under a label of their own.
// Invariant: parts count only once they add up to the CRL whose hash they carry.

import { hash } from 'node:crypto';
import { type CaFile, MAX_CA_FILE_LENGTH } from '../../../core/features/ca/files.ts';
import { toHex } from '../../../core/lib/bytes.ts';
import type { Explanation } from '../../../core/lib/explanation.ts';
import { CRL_LABEL } from '../../../core/lib/pem.ts';
import { MAX_FILE_BYTES } from '../../../io/files/operator-file.ts';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import { isServable, type ParentCrl, type ReceivedCrl } from '../chain/parent-crl.ts';

/** In DER: about 5,000 entries. Every node parses it again at each change to a CA. */
export const MAX_PARENT_CRL_BYTES: number = 256 * 1024;
export const TOO_LARGE: string = `is too large to replicate (over ${MAX_PARENT_CRL_BYTES / 1024} KiB)`;

/** Includes the CRL label, because that is how the journal recognizes the files to keep. */
const PART_LABEL = `AKAMU ${CRL_LABEL} PART`;
/** A part is the SHA-256 hash of the CRL, its index in one byte, and up to this many bytes. */
export const PART_BYTES = 10_000;
const HASH_BYTES = 32;
/** The part of `cert_file` that is reserved for certificates. */
const CHAIN_BYTES = 64 * 1024;

/** Why a CRL cannot be replicated, and the fix, as the end of a sentence. Undefined if it can. */
export function sizeError({ der }: ParentCrl): Explanation | undefined {
  if (der.length <= MAX_PARENT_CRL_BYTES) return undefined;
  const fix = fitsCertFile([der])
    ? 'append it to cert_file on every node instead'
    : 'leave it out, and have the parent CA keep publishing it';
  return { problem: TOO_LARGE, fix };
}

/** Whether `cert_file` has room for these CRLs. */
export function fitsCertFile(ders: readonly Uint8Array[]): boolean {
  const { length } = ders.map((der) => toPem(CRL_LABEL, der)).join('');
  return length <= MAX_FILE_BYTES - CHAIN_BYTES;
}

/** The PEM texts of a CRL's files. It must not exceed `MAX_PARENT_CRL_BYTES`. */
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
      crls.getOrInsert(hash('sha256', der), { der, receivedMs: atMs });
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
  const contents = parts.getOrInsert(digest, []);
  contents[part[HASH_BYTES] ?? 0] ??= part.subarray(HASH_BYTES + 1);
  // `flat` skips the parts that have not arrived.
  const der = Buffer.concat(contents.flat());
  return hash('sha256', der) === digest ? der : undefined;
}
