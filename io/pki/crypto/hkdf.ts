// HKDF-Expand (RFC 5869 §2.3) on its own. Node.js offers it only together with the extract step.

import { createHmac } from 'node:crypto';

/** Derives 32 bytes from a uniformly random seed. Use one label per purpose. */
export function hkdfExpand(seed: Uint8Array, label: string): Uint8Array {
  return new Uint8Array(createHmac('sha256', seed).update(`${label}\x01`).digest());
}
