// Encrypts the secrets stored in records, with AES-256-GCM (NIST SP 800-38D) and a synthetic nonce
// as in RFC 5297 and RFC 8452. The nonce is a MAC of the content, so every node produces the same
// ciphertext and different contents never share a nonce. Layout: nonce, ciphertext, tag.
// Invariant: deterministic; a wrong key or context yields no plaintext.

import { createHmac, timingSafeEqual } from 'node:crypto';
import { concatBytes } from '../../../core/lib/bytes.ts';
import { decryptGcm, encryptGcm, NONCE_BYTES, syntheticNonce } from './gcm.ts';

/** Encrypts `content`, bound to a context that is needed to decrypt it. `key` is 32 bytes. */
export function seal(key: Uint8Array, context: string, content: Uint8Array): Uint8Array {
  const nonce = nonceOf(key, context, content);
  return concatBytes(
    ...encryptGcm(subkey(key, 'encryption'), nonce, Buffer.from(context), content),
  );
}

/** The plaintext, or undefined if the key, the context or any bit of the input is wrong. */
export function unseal(
  key: Uint8Array,
  context: string,
  sealed: Uint8Array,
): Uint8Array | undefined {
  const content = decryptGcm(subkey(key, 'encryption'), Buffer.from(context), sealed);
  if (content === undefined) return undefined;
  const isOwn = timingSafeEqual(sealed.subarray(0, NONCE_BYTES), nonceOf(key, context, content));
  return isOwn ? new Uint8Array(content) : undefined;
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
