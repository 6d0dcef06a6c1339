// Requests to an external cosigner, and its responses (c2sp.org/tlog-witness, add-checkpoint). It
// signs a checkpoint when given a consistency proof from the last one that it signed.
// Invariant: a response line is accepted only if the cosigner's key signed this exact checkpoint.

import { FORMAT } from '../../../core/features/issuance-log/format.ts';
import { consistencyProof, type Proof } from '../../../core/features/issuance-log/proof.ts';
import {
  readTrustAnchorId,
  trustAnchorName,
} from '../../../core/features/issuance-log/trust-anchor.ts';
import { fromBase64, toBase64 } from '../../../core/lib/bytes.ts';
import { readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { attempt, refuse, unwrapOrRefuse } from '../../../io/pki/x509/refusal.ts';
import { parseCertificates } from '../../ca/files/read.ts';
import { type Cosigner, keyIdOf, namesCosigner, signedAt } from './cosignature.ts';
import { type LogReader, storedProof } from './log-reader.ts';
import { type Checkpoint, readSignatureLines, signatureLine } from './note.ts';

/** signed-note, Verifier keys: name, key id, and the type with the key. */
const VERIFIER_KEY = /^(oid\/[^\s+]+)\+([0-9a-f]{8})\+([A-Za-z0-9+/]+={0,2})$/m;

/**
 * Reads a cosigner from a file that holds its published verifier key or a certificate. `id` is its
 * id in the configuration. Error reasons are written to follow "FILE: ".
 */
export function readCosigner(
  text: string,
  id: string | undefined,
): ReturnType<typeof attempt<Cosigner>> {
  return attempt('the certificate', () => {
    const [, name, keyId, base64] = VERIFIER_KEY.exec(text) ?? [];
    const [certificate] = name === undefined ? parseCertificates(text) : [];
    // For example an Ed25519 key, which most cosigners also have.
    if (name === undefined && certificate === undefined) refuse(WRONG_KEY);
    const found = name === undefined ? id : readTrustAnchorId(name.slice('oid/'.length));
    if (found === undefined)
      refuse({ problem: 'it does not identify the cosigner', fix: 'set trust_anchor_id' });
    if (id !== undefined && id !== found) refuse(`it belongs to ${found}, not ${id}`);
    if (certificate !== undefined) {
      const { kind, bits } = unwrapOrRefuse(readPublicKey(certificate.spki));
      return kind === 'ml-dsa-44' ? { id: found, publicKey: bits } : refuse(WRONG_KEY);
    }
    const material = fromBase64(base64 ?? '') ?? new Uint8Array();
    const cosigner = { id: found, publicKey: material.subarray(1) };
    const isRight = material[0] === FORMAT.cosignatureType && cosigner.publicKey.length === 1312;
    if (!isRight || Buffer.from(keyIdOf(cosigner)).toString('hex') !== keyId) refuse(WRONG_KEY);
    return cosigner;
  });
}

const WRONG_KEY = {
  problem: 'it has no ML-DSA-44 key',
  fix: 'ask for the verifier key that starts with "oid/"',
};

/** A request body that proves consistency with size `before`, which the cosigner last saw. */
export function addCheckpointBody(before: number, proof: Proof, note: string): string {
  const lines = [`old ${before}`, ...proof.map(toBase64)];
  return `${lines.join('\n')}\n\n${note}`;
}

export async function growthProof(
  reader: Pick<LogReader, 'tile'>,
  before: number,
  size: number,
): Promise<Proof> {
  if (before === 0 || before === size) return [];
  return storedProof(reader, (tiles) => consistencyProof(tiles, { start: 0, end: before }, size));
}

/** The lines of a response that are valid signatures of this checkpoint, verbatim. */
export function validCosignatures(
  answer: string,
  cosigner: Cosigner,
  log: string,
  checkpoint: Checkpoint,
): string {
  const lines = readSignatureLines(answer);
  if (!lines.ok || checkpoint.origin !== trustAnchorName(log)) return '';
  const good = lines.value.filter((line) => {
    // A signature without a timestamp makes no claim about the log's size.
    return namesCosigner(cosigner, line) && (signedAt(cosigner, log, checkpoint, line) ?? 0) > 0;
  });
  return good.map(signatureLine).join('');
}
