// The production implementation of the core's primitives, on node:crypto (OpenSSL) and noble.
// Invariant: every function depends only on its arguments and the sealing keys;
// caches affect speed only.
// Never here: signing, key generation, randomness, X.509 (injected by the server).

import { createHmac, hash } from 'node:crypto';
import { assert } from '../../../core/lib/assert.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Reading } from '../../../core/lib/json.ts';
import type { KeyInfo, Primitives } from '../../../core/lib/primitives.ts';
import { readJwk } from './jwk.ts';
import { PublicKeyCache } from './public-key-cache.ts';
import { seal, unsealAny } from './sealing.ts';
import { verifySignature } from './signature.ts';

/** The functions that the server injects: X.509, attestation and an optional weak-key check. */
export interface X509Functions extends Pick<Primitives, 'readCsr' | 'readCertificate'> {
  /** If absent, no device attestation is accepted. */
  readonly readAttestation?: Primitives['readAttestation'] | undefined;
  /** Checks a DER SubjectPublicKeyInfo for known weak keys and small factors. */
  readonly checkSpki?: (spki: Uint8Array) => Reading<unknown>;
}

const NO_ATTESTATION = {
  ok: false,
  reason: 'device attestation is not enabled on this server',
} as const;

/** `sealingKeys` returns the key for secrets in records, followed by the earlier ones. */
export function createPrimitives(
  x509: X509Functions,
  sealingKeys: () => readonly Uint8Array[] = () => [],
): Primitives {
  const keys = new PublicKeyCache();
  return {
    sha256,
    hmac,
    seal: (context, content) => {
      const [key] = sealingKeys();
      assert(key !== undefined, 'a sealing key must be available to seal data');
      return seal(key, context, content);
    },
    unseal: (context, sealed) => unsealAny(sealingKeys(), context, sealed),
    readKey: (jwk) => readKey(jwk, keys, x509.checkSpki),
    verify: (alg, jwk, message, signature) => verifySignature(alg, jwk, message, signature, keys),
    readCsr: (der, devices) => x509.readCsr(der, devices),
    readCertificate: (der) => x509.readCertificate(der),
    readAttestation: x509.readAttestation ?? (() => NO_ATTESTATION),
  };
}

function readKey(
  input: unknown,
  keys: PublicKeyCache,
  checkSpki: X509Functions['checkSpki'],
): Reading<KeyInfo> {
  const reading = readJwk(input);
  if (!reading.ok) return reading;
  const { jwk, spki } = reading.value;
  if (jwk['kty'] !== 'AKP' && keys.get(jwk) === undefined) {
    return { ok: false, reason: `the key is not a point on ${jwk['crv'] ?? 'its curve'}` };
  }
  const judgement = checkSpki?.(spki);
  if (judgement !== undefined && !judgement.ok) return judgement;
  // RFC 7638 §3: readJwk left the required members, in order, with values that need no escapes.
  const thumbprint = toBase64Url(sha256(JSON.stringify(jwk)));
  return { ok: true, value: { thumbprint, spkiHash: toBase64Url(sha256(spki)), jwk } };
}

export function sha256(data: Uint8Array | string): Uint8Array {
  return bytesOf(hash('sha256', data, 'binary'));
}

export function hmac(algorithm: string, key: Uint8Array, data: Uint8Array | string): Uint8Array {
  return bytesOf(createHmac(algorithm, key).update(data).digest('binary'));
}

/** Digests are taken as strings, because an off-heap Buffer is costly to allocate and free. */
function bytesOf(latin1: string): Uint8Array {
  const bytes = new Uint8Array(latin1.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = latin1.charCodeAt(i);
  return bytes;
}
