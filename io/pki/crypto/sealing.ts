// Encrypts the secrets stored in records, with AES-256-GCM (NIST SP 800-38D) and a synthetic nonce
// as in RFC 5297 and RFC 8452. The nonce is a MAC of the content, so every node produces the same
// ciphertext and different contents never share a nonce. Layout: nonce, ciphertext, tag.
// Invariant: deterministic; a wrong key or context yields no plaintext.

import { createCipheriv, createDecipheriv, createHmac, timingSafeEqual } from 'node:crypto';
import { NONCE_BYTES, syntheticNonce } from './nonce.ts';

const TAG_BYTES = 16;
const CIPHER = 'aes-256-gcm';

/** Encrypts `content`, bound to a context that is needed to decrypt it. `key` is 32 bytes. */
export function seal(key: Uint8Array, context: string, content: Uint8Array): Uint8Array {
  const nonce = nonceOf(key, context, content);
  const cipher = createCipheriv(CIPHER, subkey(key, 'encryption'), nonce);
  cipher.setAAD(Buffer.from(context, 'utf8'));
  const parts = [nonce, cipher.update(content), cipher.final(), cipher.getAuthTag()];
  return new Uint8Array(Buffer.concat(parts));
}

/** The plaintext, or undefined if the key, the context or any bit of the input is wrong. */
export function unseal(
  key: Uint8Array,
  context: string,
  sealed: Uint8Array,
): Uint8Array | undefined {
  if (sealed.length < NONCE_BYTES + TAG_BYTES) return undefined;
  const nonce = sealed.subarray(0, NONCE_BYTES);
  const decipher = createDecipheriv(CIPHER, subkey(key, 'encryption'), nonce);
  decipher.setAAD(Buffer.from(context, 'utf8'));
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
  try {
    const body = decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES));
    const content = new Uint8Array(Buffer.concat([body, decipher.final()]));
    return timingSafeEqual(nonce, nonceOf(key, context, content)) ? content : undefined;
  } catch {
    // The authentication tag does not match.
    return undefined;
  }
}

/** Like `unseal`, with the first of several keys that fits. */
export function unsealAny(
  keys: readonly Uint8Array[],
  context: string,
  sealed: Uint8Array,
): Uint8Array | undefined {
  return keys.map((key) => unseal(key, context, sealed)).find((content) => content !== undefined);
}

function nonceOf(key: Uint8Array, context: string, content: Uint8Array): Uint8Array {
  const text = Buffer.from(context, 'utf8');
  const length = Buffer.alloc(4);
  length.writeUInt32BE(text.length);
  return syntheticNonce(subkey(key, 'nonce'), length, text, content);
}

function subkey(key: Uint8Array, use: string): Buffer {
  return createHmac('sha256', key).update(`akamu sealing/${use}`).digest();
}
