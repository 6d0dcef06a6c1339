// Random keys that begin with a fixed marker, much as TLS 1.3 marks the server's random value. Sealed
// messages prove a cluster secret only if it is marked, and protocol 5 requires marked session keys.

import { randomBytes } from 'node:crypto';
import { concatBytes, equalBytes, toUtf8 } from '../../../core/lib/bytes.ts';

const KEY_BYTES = 32;
/** Leaves 208 random bits. */
const MARKER = toUtf8('akamu5');

export function markedKey(): Uint8Array {
  return concatBytes(MARKER, randomBytes(KEY_BYTES - MARKER.length));
}

export function isMarked(key: Uint8Array): boolean {
  return equalBytes(key.subarray(0, MARKER.length), MARKER);
}
