// ML-DSA (FIPS 204). Signatures are verified by node:crypto, which is ten times faster than noble.
// Key generation and signing use noble, because Node.js cannot sign deterministically.

import { createHash, createPublicKey, verify } from 'node:crypto';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { noble } from './noble.ts';

export const ML_DSA_KINDS = ['ml-dsa-44', 'ml-dsa-65', 'ml-dsa-87'] as const;
export type MlDsaKind = (typeof ML_DSA_KINDS)[number];

/** The parameter set (FIPS 204 §4) of a kind of key. */
export function mlDsa(kind: MlDsaKind) {
  const { ml_dsa44, ml_dsa65, ml_dsa87 } = noble('post-quantum/ml-dsa');
  return { 'ml-dsa-44': ml_dsa44, 'ml-dsa-65': ml_dsa65, 'ml-dsa-87': ml_dsa87 }[kind];
}

/** `publicKey` is raw and of the right length, the context string empty. */
export function verifyMlDsa(
  kind: MlDsaKind,
  publicKey: Uint8Array,
  data: Uint8Array,
  signature: Uint8Array,
): boolean {
  // RFC 9964 §3.
  const key = { kty: 'AKP', alg: kind.toUpperCase(), pub: toBase64Url(publicKey) };
  return verify(null, data, createPublicKey({ key, format: 'jwk' }), signature);
}

/**
 * A deterministic signature with an empty context string. Node hashes the message ("external mu",
 * FIPS 204 §6.2): in JavaScript that blocks the event loop for long when the message is a large CRL.
 */
export function signMlDsa(kind: MlDsaKind, secretKey: Uint8Array, message: Uint8Array): Uint8Array {
  const publicKeyHash = secretKey.subarray(64, 128);
  const mu = createHash('shake256', { outputLength: 64 })
    .update(publicKeyHash)
    .update(Uint8Array.of(0, 0))
    .update(message)
    .digest();
  return mlDsa(kind).internal.sign(mu, secretKey, { externalMu: true, extraEntropy: false });
}
