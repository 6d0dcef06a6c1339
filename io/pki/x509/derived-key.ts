// Derives signing keys from a secret, and signs deterministically, so that all nodes with the
// secret have the same key and produce the same signatures.
// Invariant: no randomness.

import { checkPrimeSync, createECDH, createPrivateKey, hkdfSync } from 'node:crypto';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { noble } from '../crypto/noble.ts';
import { toPem } from '../pem.ts';
import { type CaKey, type CaKeyType, isInMemory, readCaKey } from './keys.ts';
import { isMlDsa, mlDsaKeyOfSeed, writeMlDsaKey } from './ml-dsa-key.ts';
import { unwrapOrRefuse } from './refusal.ts';
import type { Signer } from './signer.ts';

const CURVES = {
  'ec:P-256': { name: 'prime256v1', crv: 'P-256', nobleName: 'p256' },
  'ec:P-384': { name: 'secp384r1', crv: 'P-384', nobleName: 'p384' },
  'ec:P-521': { name: 'secp521r1', crv: 'P-521', nobleName: 'p521' },
} as const;
type Curve = keyof typeof CURVES;

/** The size of derived RSA keys. Larger ones would only slow down responses. */
const RSA_BITS = 2048;
const RSA_EXPONENT = 65_537n;
/** PKCS#8 of an Ed25519 key (RFC 8410 §7) up to its seed. */
const ED25519_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex');

/** Derives a key of this type from a secret. RSA takes 100 ms or more. */
export function keyOfSecret(type: CaKeyType, secret: Uint8Array): CaKey {
  return unwrapOrRefuse(readCaKey(pemOf(type, secret)));
}

/** Signs deterministically, unless the key is an ECDSA key in a token. */
export async function signDeterministically(key: Signer, message: Uint8Array): Promise<Uint8Array> {
  if (!isCurve(key.type) || !isInMemory(key)) return key.signAsync(message);
  // RFC 6979; OpenSSL would use a random nonce. Both use the hash that matches the curve.
  const curve = noble('curves/nist')[CURVES[key.type].nobleName];
  const scalar = Uint8Array.from(key.secretBytes());
  return curve.sign(message, scalar, { format: 'der', lowS: false });
}

function pemOf(type: CaKeyType, secret: Uint8Array): string {
  if (isMlDsa(type)) {
    return toPem('PRIVATE KEY', writeMlDsaKey(mlDsaKeyOfSeed(type, bytes(secret, 'seed', 32))));
  }
  if (type === 'ed25519') {
    const seed = bytes(secret, 'seed', 32);
    return toPem('PRIVATE KEY', Buffer.concat([ED25519_PREFIX, seed]));
  }
  const jwk = isCurve(type) ? ecJwk(type, secret) : rsaJwk(secret);
  const key = createPrivateKey({ key: jwk, format: 'jwk' });
  return key.export({ type: 'pkcs8', format: 'pem' }) as string;
}

function isCurve(type: string): type is Curve {
  return Object.hasOwn(CURVES, type);
}

/** 16 bytes more than the group order make the modulo bias negligible (FIPS 186-5 A.2.1). */
function ecJwk(type: Curve, secret: Uint8Array): { [member: string]: string } {
  const { name, crv, nobleName } = CURVES[type];
  const { BYTES: length, ORDER: order } = noble('curves/nist')[nobleName].Point.Fn;
  const scalar = (numberOf(bytes(secret, 'scalar', length + 16)) % (order - 1n)) + 1n;
  const d = bytesOf(scalar, length);
  const pair = createECDH(name);
  pair.setPrivateKey(d);
  const point = pair.getPublicKey();
  const [x, y] = [point.subarray(1, length + 1), point.subarray(length + 1)].map(toBase64Url);
  return { kty: 'EC', crv, d: toBase64Url(d), x: x!, y: y! };
}

function rsaJwk(secret: Uint8Array): { [member: string]: string } {
  const p = primeOf(secret, 'p');
  const q = primeOf(secret, 'q');
  const phi = (p - 1n) * (q - 1n);
  const d = inverse(RSA_EXPONENT, phi);
  const numbers = {
    n: p * q,
    e: RSA_EXPONENT,
    d,
    p,
    q,
    dp: d % (p - 1n),
    dq: d % (q - 1n),
    qi: inverse(q, p),
  };
  const members = Object.entries(numbers).map(([name, value]) => [
    name,
    toBase64Url(bytesOf(value)),
  ]);
  return { kty: 'RSA', ...Object.fromEntries(members) };
}

/** The first prime at or after a number derived from the secret, with its top two bits set. */
function primeOf(secret: Uint8Array, label: string): bigint {
  const bits = BigInt(RSA_BITS / 2);
  const start = numberOf(bytes(secret, label, RSA_BITS / 16));
  let candidate = start | (3n << (bits - 2n)) | 1n;
  while ((candidate - 1n) % RSA_EXPONENT === 0n || !checkPrimeSync(candidate)) candidate += 2n;
  return candidate;
}

/** The inverse of `value` modulo `modulus`, by Euclid's algorithm. */
function inverse(value: bigint, modulus: bigint): bigint {
  let a = value % modulus;
  let b = modulus;
  let x = 1n;
  let y = 0n;
  while (a > 1n) [a, b, x, y] = [b % a, a, y - (b / a) * x, x];
  return ((x % modulus) + modulus) % modulus;
}

function bytes(secret: Uint8Array, label: string, length: number): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secret, 'akamu derived key v1', label, length));
}

function numberOf(bytes: Uint8Array): bigint {
  return BigInt(`0x${Buffer.from(bytes).toString('hex')}`);
}

function bytesOf(value: bigint, length: number = Math.ceil(value.toString(16).length / 2)): Buffer {
  return Buffer.from(value.toString(16).padStart(2 * length, '0'), 'hex');
}
