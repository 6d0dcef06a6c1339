// Parses a client's account key, a JSON Web Key (RFC 7517; RFC 7518 §6.2–6.3, RFC 8037 §2, RFC 9964
// §3), into its required members and its SubjectPublicKeyInfo (RFC 5280 §4.1.2.7).
// Invariant: each key has exactly one accepted JWK and so one thumbprint, which account ids depend
// on. Non-canonical encodings are therefore rejected, never repaired.
// Never here: whether an elliptic curve point is on its curve (OpenSSL checks that on import).

import { concatBytes, fromBase64Url } from '../../../core/lib/bytes.ts';
import { bad, isJsonObject, ownValue, type Reading } from '../../../core/lib/json.ts';
import type { Jwk } from '../../../core/lib/jws-algorithm.ts';
import { integer, sequence } from '../der.ts';
import { encodeSpki, isValidEd25519, type KeyKind, keyLength } from '../x509/public-key.ts';

export interface KeyMaterial {
  /** Required members only, in the order RFC 7638 §3.2 hashes them. */
  readonly jwk: Jwk;
  /** DER SubjectPublicKeyInfo. */
  readonly spki: Uint8Array;
}

/** Members that only a private or secret key has (RFC 7518 §6, RFC 8037 §2, RFC 9964 §3). */
const PRIVATE_MEMBERS = ['d', 'p', 'q', 'dp', 'dq', 'qi', 'oth', 'k', 'priv'] as const;

/** RFC 7518 §6.2.1.1. */
const CURVES = ['P-256', 'P-384', 'P-521'];

/** RFC 9964 §5. */
const ML_DSA = ['ML-DSA-44', 'ML-DSA-65', 'ML-DSA-87'];

/** RSA modulus sizes that are accepted, in bits. */
const RSA_BITS = { min: 2048, max: 8192 } as const;
/** The lower end of the range in the Baseline Requirements (§6.1.6). */
const MIN_EXPONENT = 65537n;
/** That range ends at 2^256, but with large moduli OpenSSL accepts only exponents below this. */
const EXPONENT_LIMIT = 1n << 64n;

type Reader = (members: { readonly [name: string]: string }) => Reading<KeyMaterial>;

/** Key type -> its required members (in RFC 7638 §3.2 order) and its parser. */
const FAMILIES: { readonly [kty: string]: { required: readonly string[]; read: Reader } } = {
  EC: { required: ['crv', 'kty', 'x', 'y'], read: readEc },
  RSA: { required: ['e', 'kty', 'n'], read: readRsa },
  OKP: { required: ['crv', 'kty', 'x'], read: readOkp },
  AKP: { required: ['alg', 'kty', 'pub'], read: readAkp },
};

/** Parses a JWK of any supported type. A rejection's reason is a sentence for the client. */
export function readJwk(input: unknown): Reading<KeyMaterial> {
  if (!isJsonObject(input)) {
    return bad('the key is not a JSON object');
  }
  const exposed = PRIVATE_MEMBERS.find((name) => Object.hasOwn(input, name));
  if (exposed !== undefined) {
    return bad(
      `the key includes the private member "${exposed}"; it is now exposed, so generate a new key`,
    );
  }
  const kty = ownValue(input, 'kty');
  if (typeof kty !== 'string' || !Object.hasOwn(FAMILIES, kty)) {
    return bad(`the key type must be one of ${Object.keys(FAMILIES).join(', ')}`);
  }
  const { required, read } = FAMILIES[kty]!;
  const jwk: { [name: string]: string } = {};
  for (const name of required) {
    const value = ownValue(input, name);
    if (typeof value !== 'string') return bad(`an ${kty} key requires the string member "${name}"`);
    jwk[name] = value;
  }
  return read(jwk);
}

function readEc(jwk: Jwk): Reading<KeyMaterial> {
  const { crv = '', x = '', y = '' } = jwk;
  if (!CURVES.includes(crv)) return bad(`an EC key must be on ${CURVES.join(', ')}`);
  const kind = `ec:${crv}` as KeyKind;
  const coordinateLength = (keyLength(kind) - 1) / 2;
  const first = fromBase64Url(x);
  const second = fromBase64Url(y);
  // RFC 7518 §6.2.1.2: always the full size of a coordinate, even if it starts with zeros.
  if (first?.length !== coordinateLength || second?.length !== coordinateLength) {
    return bad(`"x" and "y" of a ${crv} key must be ${coordinateLength} bytes in base64url`);
  }
  return good(jwk, kind, concatBytes(Uint8Array.of(4), first, second));
}

function readRsa(jwk: Jwk): Reading<KeyMaterial> {
  const { n = '', e = '' } = jwk;
  const modulus = readInteger(n);
  const exponent = readInteger(e);
  if (modulus === undefined || exponent === undefined) {
    return bad('"n" and "e" must be base64url without leading zero bytes (RFC 7518 §6.3.1)');
  }
  const bits = modulus.toString(2).length;
  if (bits < RSA_BITS.min || bits > RSA_BITS.max) {
    return bad(`an RSA key must have ${RSA_BITS.min} to ${RSA_BITS.max} bits, not ${bits}`);
  }
  if (modulus % 2n === 0n) return bad('the RSA modulus is even');
  if (exponent % 2n === 0n || exponent < MIN_EXPONENT || exponent >= EXPONENT_LIMIT) {
    return bad('the RSA exponent must be odd, at least 65537 and below 2^64');
  }
  return good(jwk, 'rsa', sequence(integer(modulus), integer(exponent)));
}

function readOkp(jwk: Jwk): Reading<KeyMaterial> {
  const { crv, x = '' } = jwk;
  if (crv !== 'Ed25519') return bad('an OKP key must be on Ed25519');
  const bytes = fromBase64Url(x);
  if (bytes?.length !== 32) return bad('"x" of an Ed25519 key must be 32 bytes in base64url');
  // OpenSSL imports any 32 bytes. With a point of small order a signature made without any
  // private key verifies for every message.
  if (!isValidEd25519(bytes)) return bad('"x" is not a valid Ed25519 point, or has small order');
  return good(jwk, 'ed25519', bytes);
}

function readAkp(jwk: Jwk): Reading<KeyMaterial> {
  const { alg = '', pub = '' } = jwk;
  if (!ML_DSA.includes(alg)) return bad(`"alg" of an AKP key must be ${ML_DSA.join(', ')}`);
  const kind = alg.toLowerCase() as KeyKind;
  const publicLength = keyLength(kind);
  const bytes = fromBase64Url(pub);
  if (bytes?.length !== publicLength) {
    return bad(`"pub" of an ${alg} key must be ${publicLength} bytes in base64url`);
  }
  return good(jwk, kind, bytes);
}

function good(jwk: Jwk, kind: KeyKind, bits: Uint8Array): Reading<KeyMaterial> {
  return { ok: true, value: { jwk, spki: encodeSpki(kind, bits) } };
}

/** A Base64urlUInt (RFC 7518 §2): big-endian in the fewest bytes. */
function readInteger(text: string): bigint | undefined {
  const bytes = fromBase64Url(text);
  if (bytes === undefined || bytes.length === 0 || bytes[0] === 0) return undefined;
  return BigInt(`0x${Buffer.from(bytes).toString('hex')}`);
}
