// AES-256-GCM, with nonces that depend on the message. A resumed memory snapshot repeats its counters,
// and may repeat its random numbers, but two different messages still get different nonces.

import { createCipheriv, createDecipheriv, createHmac, type KeyObject } from 'node:crypto';
import { orUndefined } from '../../../core/lib/errors.ts';

type Key = KeyObject | Uint8Array;

export const NONCE_BYTES = 12;
export const TAG_BYTES = 16;

/** `key` is secret. Under one key, all parts but the last need a fixed or prefixed length. */
export function syntheticNonce(key: Key, ...parts: Uint8Array[]): Uint8Array {
  const mac = createHmac('sha256', key);
  for (const part of parts) mac.update(part);
  return mac.digest().subarray(0, NONCE_BYTES);
}

/** The parts of a sealed message, in the order in which they are joined. */
export function encryptGcm(
  key: Key,
  nonce: Uint8Array,
  aad: Uint8Array,
  content: Uint8Array,
): readonly [nonce: Uint8Array, ciphertext: Uint8Array, tag: Uint8Array] {
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(aad);
  const ciphertext = cipher.update(content);
  cipher.final();
  return [nonce, ciphertext, cipher.getAuthTag()];
}

/** Undefined if the key, the associated data or any bit of the message is wrong. */
export function decryptGcm(key: Key, aad: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
  if (sealed.length < NONCE_BYTES + TAG_BYTES) return undefined;
  const nonce = sealed.subarray(0, NONCE_BYTES);
  const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAAD(aad).setAuthTag(sealed.subarray(-TAG_BYTES));
  const content = decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES));
  return orUndefined(() => decipher.final()) && content;
}
