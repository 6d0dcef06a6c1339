// ML-KEM-768 (FIPS 203). Uses node:crypto where it supports ML-KEM (OpenSSL 3.5, since Node 24),
// which is twenty times faster, and noble elsewhere.
// Invariant: both derive the same key from a seed, and each decapsulates the other's ciphertexts.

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
import { noble } from './noble.ts';

/** Public keys are raw. Secret keys are opaque; `keygen` derives them from a seed d‖z. */
export interface Kem {
  keygen(seed: Uint8Array): { publicKey: Uint8Array; secretKey: Uint8Array };
  encapsulate(publicKey: Uint8Array): { cipherText: Uint8Array; sharedSecret: Uint8Array };
  decapsulate(cipherText: Uint8Array, secretKey: Uint8Array): Uint8Array;
}

/** Added to `node:crypto` in Node 24.7. Declared here because we build with older Node types. */
interface NodeFunctions {
  encapsulate(key: crypto.KeyObject): { ciphertext: Uint8Array; sharedKey: Uint8Array };
  decapsulate(key: crypto.KeyObject, ciphertext: Uint8Array): Uint8Array;
}

export const ML_KEM_768_OID = '2.16.840.1.101.3.4.4.2';
const ALGORITHM = sequence(objectIdentifier(ML_KEM_768_OID));
export const KEM_PUBLIC_BYTES = 1184;
export const KEM_SEED_BYTES = 64;

const loadKem = (): Kem => noble('post-quantum/ml-kem').ml_kem768;
export const nobleKem: Kem = {
  keygen: (seed) => loadKem().keygen(seed),
  encapsulate: (publicKey) => loadKem().encapsulate(publicKey),
  decapsulate: (cipherText, secretKey) => loadKem().decapsulate(cipherText, secretKey),
};
/** Undefined if Node, or the OpenSSL it was built with, lacks ML-KEM. */
export const nodeKem: Kem | undefined = findNodeKem();
export const mlKem768: Kem = nodeKem ?? nobleKem;

/** SubjectPublicKeyInfo of an ML-KEM-768 key (RFC 9935 §4). */
export function kemSpki(publicKey: Uint8Array): Uint8Array {
  return sequence(ALGORITHM, bitString(publicKey));
}

function findNodeKem(): Kem | undefined {
  const { encapsulate, decapsulate } = crypto as Partial<NodeFunctions>;
  if (encapsulate === undefined || decapsulate === undefined) return undefined;
  const kem = makeNodeKem({ encapsulate, decapsulate });
  try {
    kem.keygen(new Uint8Array(KEM_SEED_BYTES));
    return kem;
  } catch {
    return undefined;
  }
}

function makeNodeKem({ encapsulate, decapsulate }: NodeFunctions): Kem {
  // Importing a key takes longer than using it, and each key is used for many messages.
  const imported = new WeakMap<Uint8Array, crypto.KeyObject>();
  const keyOf = (bytes: Uint8Array, read: typeof readPublicKey): crypto.KeyObject => {
    const key = imported.get(bytes) ?? read(bytes);
    imported.set(bytes, key);
    return key;
  };
  return {
    keygen: (seed) => {
      const secretKey = seed.slice();
      const publicKey = crypto.createPublicKey(keyOf(secretKey, readSeed));
      const spki = publicKey.export({ type: 'spki', format: 'der' });
      return { publicKey: new Uint8Array(spki.subarray(-KEM_PUBLIC_BYTES)), secretKey };
    },
    encapsulate: (publicKey) => {
      const { ciphertext, sharedKey } = encapsulate(keyOf(publicKey, readPublicKey));
      return { cipherText: ciphertext, sharedSecret: sharedKey };
    },
    decapsulate: (cipherText, secretKey) => decapsulate(keyOf(secretKey, readSeed), cipherText),
  };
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
