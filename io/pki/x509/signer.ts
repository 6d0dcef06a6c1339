// What a CA needs from its private key, wherever that key is kept: in memory (keys.ts) or in a
// PKCS#11 token (io/pki/signer).
// Invariant: code that answers requests uses `signAsync`, so a slow token never stalls the server.

import { OperatorError } from '../../operator-error.ts';
import { hkdfExpand } from '../crypto/hkdf.ts';
import { bitString, sequence } from '../der.ts';
import type { KeyType } from './key-type.ts';
import type { PublicKey } from './public-key.ts';
import {
  readSignatureAlgorithm,
  signatureAlgorithmOf,
  verifySignature,
} from './signature-algorithm.ts';

/** The public half of a signer. */
export interface Verifier {
  readonly type: KeyType;
  readonly publicKey: PublicKey;
  /** The AlgorithmIdentifier of this key's signatures. */
  readonly signatureAlgorithm: Uint8Array;
  verify(message: Uint8Array, signature: Uint8Array): boolean;
}

export interface Signer extends Verifier {
  /** Signs a whole message, not a digest. Rejects with SignerUnavailable. */
  signAsync(message: Uint8Array): Promise<Uint8Array>;
  /** Like `signAsync`, but blocks. For commands and startup. Throws SignerUnavailable. */
  sign(message: Uint8Array): Uint8Array;
  /** The 32 bytes from which `deriveSecret` derives. They do not reveal the private key. */
  seed(): Uint8Array;
}

/** The key cannot be used right now. The same request may succeed later, or on another node. */
export class SignerUnavailable extends OperatorError {
  override readonly name: string = 'SignerUnavailable';
}

/** The key is unavailable for this message only, usually because it is too long for the token. */
export class SignatureRefused extends SignerUnavailable {
  override readonly name = 'SignatureRefused';
}

export function verifierOf(type: KeyType, publicKey: PublicKey): Verifier {
  const signatureAlgorithm = signatureAlgorithmOf(publicKey.kind).der;
  const algorithm = readSignatureAlgorithm(signatureAlgorithm, 'it');
  return {
    type,
    publicKey,
    signatureAlgorithm,
    verify: (message, signature) => verifySignature(algorithm, publicKey, message, signature),
  };
}

/** A 32-byte secret of this key for the purpose that `label` names. */
export function deriveSecret(key: Pick<Signer, 'seed'>, label: string): Uint8Array {
  return hkdfExpand(key.seed(), label);
}

/** Wraps the to-be-signed part of a certificate, CRL or CSR with its signature. */
export function withSignature(
  tbs: Uint8Array,
  { signatureAlgorithm }: Pick<Verifier, 'signatureAlgorithm'>,
  signature: Uint8Array,
): Uint8Array {
  return sequence(tbs, signatureAlgorithm, bitString(signature));
}
