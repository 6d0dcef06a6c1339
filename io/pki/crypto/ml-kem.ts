// ML-KEM-768 (FIPS 203), with raw keys, on top of node:crypto.

import * as crypto from 'node:crypto';
import {
  bitString,
  contextTag,
  encode,
  integer,
  objectIdentifier,
  octetString,
  sequence,
} from '../der.ts';

/** Public keys are raw. Secret keys are opaque; `keygen` derives them from a seed d‖z. */
export interface Kem {
  keygen(seed: Uint8Array): { publicKey: Uint8Array; secretKey: Uint8Array };
  encapsulate(publicKey: Uint8Array): { cipherText: Uint8Array; sharedSecret: Uint8Array };
  decapsulate(cipherText: Uint8Array, secretKey: Uint8Array): Uint8Array;
}

export const ML_KEM_768_OID = '2.16.840.1.101.3.4.4.2';
const ALGORITHM = sequence(objectIdentifier(ML_KEM_768_OID));
export const KEM_PUBLIC_BYTES = 1184;
export const KEM_SEED_BYTES = 64;

/** Importing a key takes longer than using it, and each key is used for many messages. */
const imported = new WeakMap<Uint8Array, crypto.KeyObject>();

export const mlKem768: Kem = {
  keygen: (seed) => {
    const secretKey = seed.slice();
    const publicKey = crypto.createPublicKey(imported.getOrInsertComputed(secretKey, readSeed));
    const spki = publicKey.export({ type: 'spki', format: 'der' });
    return { publicKey: new Uint8Array(spki.subarray(-KEM_PUBLIC_BYTES)), secretKey };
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
  return sequence(ALGORITHM, bitString(publicKey));
}

function readPublicKey(bytes: Uint8Array): crypto.KeyObject {
  const key = Buffer.from(kemSpki(bytes));
  return crypto.createPublicKey({ key, format: 'der', type: 'spki' });
}

/** As PKCS#8 with the seed alone (RFC 9935 §6). */
function readSeed(seed: Uint8Array): crypto.KeyObject {
  const choice = octetString(encode(contextTag(0, 'primitive'), seed));
  const key = Buffer.from(sequence(integer(0), ALGORITHM, choice));
  return crypto.createPrivateKey({ key, format: 'der', type: 'pkcs8' });
}
