// ML-DSA (FIPS 204). Signatures are verified by node:crypto where it supports ML-DSA (OpenSSL 3.5,
// since Node 24), which is ten times faster, and by noble elsewhere.
// Invariant: both give the same result. Key generation and signing always use noble, because Node
// cannot sign deterministically.

import { createHash, createPublicKey, type JsonWebKeyInput, verify } from 'node:crypto';
import type { ml_dsa44 } from '@noble/post-quantum/ml-dsa.js';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { noble } from './noble.ts';

export type MlDsaKind = 'ml-dsa-44' | 'ml-dsa-65' | 'ml-dsa-87';

const ML_DSA_44_PUBLIC_BYTES = 1312;

/** Parameter sets (FIPS 204 §4) by kind of key. */
export const ML_DSA: { readonly [kind in MlDsaKind]: typeof ml_dsa44 } = {
  get 'ml-dsa-44'() {
    return noble('post-quantum/ml-dsa').ml_dsa44;
  },
  get 'ml-dsa-65'() {
    return noble('post-quantum/ml-dsa').ml_dsa65;
  },
  get 'ml-dsa-87'() {
    return noble('post-quantum/ml-dsa').ml_dsa87;
  },
};

/** `publicKey` is raw and of the right length, the context string empty. */
type Verify = (
  kind: MlDsaKind,
  publicKey: Uint8Array,
  data: Uint8Array,
  signature: Uint8Array,
) => boolean;

export const verifyByNoble: Verify = (kind, publicKey, data, signature) => {
  return ML_DSA[kind].verify(signature, data, publicKey);
};
/** Undefined if Node, or the OpenSSL it was built with, lacks ML-DSA. */
export const verifyByNode: Verify | undefined = findVerify();
const verifyQuickly = verifyByNode ?? verifyByNoble;

/** True when `signature` over `data` was made with the private half of `publicKey`. */
export const verifyMlDsa: Verify = (kind, publicKey, data, signature) => {
  if (signature.length !== ML_DSA[kind].lengths.signature) return false;
  return verifyQuickly(kind, publicKey, data, signature);
};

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
  return ML_DSA[kind].internal.sign(mu, secretKey, { externalMu: true, extraEntropy: false });
}

function findVerify(): Verify | undefined {
  try {
    const anyKey = new Uint8Array(ML_DSA_44_PUBLIC_BYTES);
    const { asymmetricKeyType } = createPublicKey(inputOf('ml-dsa-44', anyKey));
    if (String(asymmetricKeyType) !== 'ml-dsa-44') return undefined;
  } catch {
    return undefined;
  }
  return (kind, publicKey, data, signature) => {
    return verify(null, data, createPublicKey(inputOf(kind, publicKey)), signature);
  };
}

/** RFC 9964 §3. */
function inputOf(kind: MlDsaKind, publicKey: Uint8Array): JsonWebKeyInput {
  const key = { kty: 'AKP', alg: kind.toUpperCase(), pub: toBase64Url(publicKey) };
  return { key, format: 'jwk' };
}
