// The key types that a token can hold, and how each one signs. Runs in the token process.

import { hash } from 'node:crypto';
import { ExplainedError } from '../../../core/lib/explanation.ts';
import { nullValue, octetString, sequence, unsignedInteger } from '../der.ts';
import type { KeyType } from '../x509/key-type.ts';
import { encodedOid } from '../x509/oids.ts';
import { CryptokiError, type Session } from './cryptoki.ts';

export type Curve = 'P-256' | 'P-384' | 'P-521';

/** A key type in the terms of a JWK. */
export interface KeyKind {
  readonly kty: keyof typeof FAMILIES;
  readonly crv?: Curve;
  readonly bits?: number;
}

interface CurveInfo {
  readonly oid: Uint8Array;
  readonly digest: string;
  readonly bytes: number;
  /** The CKM_ that hashes the message in the token. */
  readonly hashAndSign: number;
}

/** For each JWK key type: CKK_, and the CKM_ that generates and the one that signs. */
export const FAMILIES = {
  RSA: { keyType: 0, generate: 0, sign: 1 },
  EC: { keyType: 3, generate: 0x1040, sign: 0x1041 },
  OKP: { keyType: 0x40, generate: 0x1055, sign: 0x1057 },
} as const;
export const CURVES: { readonly [curve in Curve]: CurveInfo } = {
  'P-256': { oid: encodedOid('p256'), digest: 'sha256', bytes: 32, hashAndSign: 0x1044 },
  'P-384': { oid: encodedOid('p384'), digest: 'sha384', bytes: 48, hashAndSign: 0x1045 },
  'P-521': { oid: encodedOid('p521'), digest: 'sha512', bytes: 66, hashAndSign: 0x1046 },
};
export const UNSUPPORTED = {
  problem: 'this key type is not supported in a token',
  fix: 'use P-256, P-384, P-521, RSA or Ed25519',
};
const SHA256 = sequence(encodedOid('sha256'), nullValue());
const CKM_SHA256_RSA_PKCS = 0x40;

export function keyKind(type: KeyType): KeyKind {
  const [family, size] = type.split(':');
  if (family === 'ec') return { kty: 'EC', crv: size as Curve };
  if (family === 'rsa') return { kty: 'RSA', bits: Number(size) };
  if (family === 'ed25519') return { kty: 'OKP' };
  throw new ExplainedError(UNSUPPORTED);
}

export function digestName({ kty, crv }: KeyKind): string | undefined {
  return kty === 'RSA' ? 'sha256' : crv && CURVES[crv].digest;
}

/** Returns the signature as X.509 encodes it. */
export function signMessage(
  session: Session,
  key: bigint,
  kind: KeyKind,
  message: Uint8Array,
): Uint8Array {
  const { kty, crv } = kind;
  if (kty === 'OKP') return session.sign(key, FAMILIES.OKP.sign, message);
  const digest = hash(digestName(kind)!, message, 'buffer');
  const input = crv ? digest : sequence(SHA256, octetString(digest));
  let signature: Buffer;
  try {
    signature = session.sign(key, FAMILIES[kty].sign, input);
  } catch (error) {
    // Not all tokens can hash, but some keys may sign only what the token has hashed.
    if (!(error instanceof CryptokiError && error.is('MECHANISM_INVALID'))) throw error;
    signature = session.sign(key, crv ? CURVES[crv].hashAndSign : CKM_SHA256_RSA_PKCS, message);
  }
  if (kty === 'RSA') return signature;
  const half = signature.length / 2;
  return sequence(
    unsignedInteger(signature.subarray(0, half)),
    unsignedInteger(signature.subarray(half)),
  );
}
