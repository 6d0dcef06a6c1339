// AES-GCM nonces that depend on the message. A resumed memory snapshot repeats its counters, and may
// repeat its random numbers, but two different messages still get different nonces.

import { createHmac, type KeyObject } from 'node:crypto';

export const NONCE_BYTES = 12;

/** `key` is secret. Under one key, all parts but the last need a fixed or prefixed length. */
export function syntheticNonce(key: KeyObject | Uint8Array, ...parts: Uint8Array[]): Uint8Array {
  const mac = createHmac('sha256', key);
  for (const part of parts) mac.update(part);
  return mac.digest().subarray(0, NONCE_BYTES);
}
