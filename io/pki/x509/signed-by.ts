// Decides whether one certificate has signed another.
// Invariant: a certificate or a key that OpenSSL accepts is verified even if our stricter parsers
// refuse it. Otherwise an odd encoding could hide the signature of a revoked key.
// Never here: validity periods, constraints, or building a path.

import { createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
import type { Certificate } from './certificate.ts';
import { isSameName } from './name.ts';
import { readPublicKey } from './public-key.ts';
import { unlessMalformed } from './refusal.ts';
import { readSignatureAlgorithm, verifySignature } from './signature-algorithm.ts';

/** As our parser has read it, or as OpenSSL has, for example in a TLS handshake. */
type AnyCertificate = Certificate | X509Certificate;

/** Loading a key costs more than verifying with it, and an import verifies many certificates. */
const ISSUER_KEYS = new WeakMap<Certificate, ReturnType<typeof readPublicKey>>();

/** Whether `lower` names `upper` as its issuer, and is signed with its key. */
export function isSignedBy(lower: Certificate, upper: Certificate): boolean {
  return isSameName(lower.issuer, upper.subject) && isSignedWithKeyOf(lower, upper);
}

/** Ignores the names, because the holder of a stolen key can write any issuer name. */
export function isSignedWithKeyOf(lower: AnyCertificate, upper: AnyCertificate): boolean {
  if ('der' in lower && 'der' in upper) {
    const key = ISSUER_KEYS.getOrInsertComputed(upper, ({ spki }) => readPublicKey(spki));
    const algorithm = unlessMalformed(() => readSignatureAlgorithm(lower.signatureAlgorithm, 'it'));
    if (key.ok && algorithm)
      return verifySignature(algorithm, key.value, lower.tbs, lower.signature);
  }
  try {
    return ('der' in lower ? new X509Certificate(lower.der) : lower).verify(keyOf(upper));
  } catch {
    // Node.js cannot load every type of key.
    return false;
  }
}

function keyOf(certificate: AnyCertificate): KeyObject {
  if (!('der' in certificate)) return certificate.publicKey;
  return createPublicKey({ key: Buffer.from(certificate.spki), format: 'der', type: 'spki' });
}
