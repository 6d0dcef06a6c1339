// A chain record says which certificates an intermediate key uses: its own, then its parents in
// order of preference. It covers what a certificate alone cannot express, such as a new root. The
// certificates replicate as separate files, since a whole chain may be too large for one.
// Invariant: a record counts only if the intermediate key signed it and all its certificates have
// arrived, so the right to upload files is not enough to change the root.

import { hash } from 'node:crypto';
import { count, list, object, text } from '../../../core/crdt/shape.ts';
import { CHAIN_LABEL } from '../../../core/features/ca/files.ts';
import { fromUtf8, toUtf8 } from '../../../core/lib/bytes.ts';
import { parseJson } from '../../../core/lib/json.ts';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import {
  readSignatureAlgorithm,
  signatureAlgorithmOf,
  verifySignature,
} from '../../../io/pki/x509/signature-algorithm.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import type { LaterFile } from '../files/ca-files.ts';
import { parseCertificates } from '../files/read.ts';

export interface ChainRecord {
  /** Higher than that of every record known to its author, so the order needs no clock. */
  readonly number: number;
  readonly certificates: readonly [issuing: Certificate, ...parents: Certificate[]];
  /** For a new key: how long after its arrival it starts to issue. */
  readonly delayMs: number;
}

/** A complete record, with the time at which its last part was added, and its sealed key. */
export type StoredChain = ChainRecord & LaterFile;

interface UnverifiedChain extends Omit<ChainRecord, 'certificates'> {
  /** Each is a `certificateId`. */
  readonly certificates: readonly string[];
  readonly isSignedBy: (issuing: Pick<Certificate, 'spki'>) => boolean;
}

export const SIGNATURE_LABEL = 'AKAMU CA SIGNATURE';
const isContent = object({ number: count, delayMs: count, certificates: list(text) });

/** The record in PEM. Its content is JSON, so the signature cannot pass for a certificate's. */
export function signChainRecord({ certificates, ...rest }: ChainRecord, key: Signer): string {
  const content = toUtf8(
    JSON.stringify({ ...rest, certificates: certificates.map(certificateId) }),
  );
  return toPem(CHAIN_LABEL, content) + toPem(SIGNATURE_LABEL, key.sign(content));
}

/** The certificates in a replicated file; none if it is malformed. */
export function readableCertificates({ pem }: Pick<LaterFile, 'pem'>): readonly Certificate[] {
  return unlessMalformed(() => parseCertificates(pem)) ?? [];
}

/** The valid and complete records among these files, oldest first. */
export function readChainRecords(files: readonly LaterFile[]): readonly StoredChain[] {
  const known = new Map(
    files.flatMap((file) => {
      const { atMs } = file;
      return readableCertificates(file).map((one) => [certificateId(one), { one, atMs }] as const);
    }),
  );
  const records = files.flatMap((file): StoredChain[] => {
    const record = parseChainRecord(file.pem);
    if (record === undefined) return [];
    const { number, delayMs, certificates, isSignedBy } = record;
    const parts = certificates.flatMap((id) => known.get(id) ?? []);
    const [issuing, ...parents] = parts.map(({ one }) => one);
    if (issuing === undefined || parts.length < certificates.length) return [];
    if (!isSignedBy(issuing)) return [];
    const atMs = Math.max(file.atMs, ...parts.map((part) => part.atMs));
    return [{ ...file, number, delayMs, atMs, certificates: [issuing, ...parents] }];
  });
  return records.sort((a, b) => a.number - b.number);
}

/** Parses a record without verifying it; undefined if the text is not one. */
export function parseChainRecord(pem: string): UnverifiedChain | undefined {
  const [content, signature] = fromPem(pem);
  if (content?.label !== CHAIN_LABEL || signature === undefined) return undefined;
  const json = parseJson(fromUtf8(content.der) ?? '');
  if (json === undefined || !isContent(json)) return undefined;
  return { ...json, isSignedBy: (issuing) => isSignatureOf(issuing, content.der, signature.der) };
}

function isSignatureOf(
  { spki }: Pick<Certificate, 'spki'>,
  content: Uint8Array,
  signature: Uint8Array,
): boolean {
  const key = readPublicKey(spki);
  if (!key.ok) return false;
  const algorithm = readSignatureAlgorithm(signatureAlgorithmOf(key.value.kind).der, 'it');
  return verifySignature(algorithm, key.value, content, signature);
}

/** How a chain record names a certificate. */
export function certificateId({ der }: Certificate): string {
  return hash('sha256', der, 'base64url');
}
