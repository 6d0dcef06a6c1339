// Checks the signature of a JWT against a key set, through jose.
// Invariant: the library is loaded on first use, and it alone decides which keys fit a token.

import type { CompactVerifyGetKey, JSONWebKeySet } from 'jose';

export const UNKNOWN_KEY = 'ERR_JWKS_NO_MATCHING_KEY';
export const TOO_MANY_KEYS = 'ERR_JWKS_MULTIPLE_MATCHING_KEYS';
export const BAD_SIGNATURE = 'ERR_JWS_SIGNATURE_VERIFICATION_FAILED';
export const MAX_KEYS_TRIED = 16;
/** No HMAC: its key would be the public one. */
const ALGORITHMS = 'RS256 RS384 RS512 PS256 PS384 PS512 ES256 ES384 ES512 EdDSA Ed25519'.split(' ');

/** Importing a key costs more than verifying with it. */
const IMPORTED = new WeakMap<JSONWebKeySet, CompactVerifyGetKey>();

export async function signatureError(
  token: string,
  keys: JSONWebKeySet,
): Promise<{ readonly code?: unknown } | undefined> {
  const { compactVerify, createLocalJWKSet, errors } = await import('jose');
  const getKey = IMPORTED.getOrInsertComputed(keys, createLocalJWKSet);
  const errorWith = (source: CompactVerifyGetKey) =>
    compactVerify(token, source, { algorithms: ALGORITHMS }).then(
      () => undefined,
      (error: Error) => error as { readonly code?: unknown },
    );
  const first = await errorWith(getKey);
  if (!(first instanceof errors.JWKSMultipleMatchingKeys)) return first;
  // A "kid" is optional, and need not be unique (RFC 7517 §4.5).
  const codes: unknown[] = [];
  for await (const key of first) {
    if (codes.length === MAX_KEYS_TRIED) return first;
    const error = await errorWith(() => key);
    if (error === undefined) return undefined;
    codes.push(error.code);
  }
  return { code: codes.includes(BAD_SIGNATURE) ? BAD_SIGNATURE : UNKNOWN_KEY };
}

/** Sends an empty signature for each algorithm: only a usable key gets as far as rejecting it. */
export async function canVerify(keys: JSONWebKeySet): Promise<boolean> {
  for (const alg of ALGORITHMS) {
    const header = Buffer.from(JSON.stringify({ alg })).toString('base64url');
    const error = await signatureError(`${header}..`, keys);
    if (error?.code === BAD_SIGNATURE || error?.code === TOO_MANY_KEYS) return true;
  }
  return false;
}
