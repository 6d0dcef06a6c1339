// ML-KEM-768 (FIPS 203), with raw keys, on top of node:crypto.

import * as crypto from 'node:crypto';
import { bitString, objectIdentifier, sequence } from '../der.ts';

/** Public keys are raw. Secret keys are opaque; `keygen` derives them from a seed d‖z. */
export interface Kem {
  keygen(seed: Uint8Array): { publicKey: Uint8Array; secretKey: Uint8Array };
  encapsulate(publicKey: Uint8Array): { cipherText: Uint8Array; sharedSecret: Uint8Array };
  decapsulate(cipherText: Uint8Array, secretKey: Uint8Array): Uint8Array;
}

export const ML_KEM_768_OID = '2.16.840.1.101.3.4.4.2';
export const KEM_PUBLIC_BYTES = 1184;
export const KEM_SEED_BYTES = 64;

/** Importing a key takes longer than using it, and each key is used for many messages. */
const imported = new WeakMap<Uint8Array, crypto.KeyObject>();

export const mlKem768: Kem = {
  keygen: (seed) => {
    const secretKey = seed.slice();
    const publicKey = crypto.createPublicKey(imported.getOrInsertComputed(secretKey, readSeed));
    return { publicKey: new Uint8Array(publicKey.export({ format: 'raw-public' })), secretKey };
  },
  encapsulate: (publicKey) => {
    const { ciphertext, sharedKey } = crypto.encapsulate(
      imported.getOrInsertComputed(publicKey, readPublicKey),
    );
    return { cipherText: ciphertext, sharedSecret: sharedKey };
  },
  decapsulate: (cipherText, secretKey) =>
    crypto.decapsulate(imported.getOrInsertComputed(secretKey, readSeed), cipherText),
};

/** SubjectPublicKeyInfo of an ML-KEM-768 key (RFC 9935 §4). */
export function kemSpki(publicKey: Uint8Array): Uint8Array {
  return sequence(sequence(objectIdentifier(ML_KEM_768_OID)), bitString(publicKey));
}

function readSeed(key: Uint8Array): crypto.KeyObject {
  return crypto.createPrivateKey({ key, format: 'raw-seed', asymmetricKeyType: 'ml-kem-768' });
}

function readPublicKey(key: Uint8Array): crypto.KeyObject {
  return crypto.createPublicKey({ key, format: 'raw-public', asymmetricKeyType: 'ml-kem-768' });
}
