// The JWK thumbprint (RFC 7638) of a public key, used to detect a CSR that reuses an account key.
// Invariant: it equals what io/pki/crypto computes for the same key as a JWK.

import { hash } from 'node:crypto';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Jwk } from '../../../core/lib/jws-algorithm.ts';
import { TAG } from '../der.ts';
import { readSequence, readUnsigned } from '../der-reader.ts';
import type { PublicKey } from './public-key.ts';

/** SHA-256, unpadded base64url. */
export function thumbprintOf(key: PublicKey): string {
  return hash('sha256', JSON.stringify(requiredMembers(key)), 'base64url');
}

/** In lexicographic order (RFC 7638 §3.2). */
function requiredMembers({ kind, bits }: PublicKey): Jwk {
  if (kind === 'rsa') {
    const fields = readSequence(bits, 'the RSA key');
    const n = toBase64Url(readUnsigned(fields.next(TAG.integer, 'the modulus'), 'the modulus'));
    const e = toBase64Url(readUnsigned(fields.next(TAG.integer, 'the exponent'), 'the exponent'));
    return { e, kty: 'RSA', n };
  }
  if (kind === 'ed25519') return { crv: 'Ed25519', kty: 'OKP', x: toBase64Url(bits) };
  if (!kind.startsWith('ec:')) {
    return { alg: kind.toUpperCase(), kty: 'AKP', pub: toBase64Url(bits) };
  }
  const middle = (bits.length + 1) / 2;
  const x = toBase64Url(bits.subarray(1, middle));
  const y = toBase64Url(bits.subarray(middle));
  return { crv: kind.slice(3), kty: 'EC', x, y };
}
