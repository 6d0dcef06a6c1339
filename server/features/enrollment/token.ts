// Verifies the signature of a workload's JWT (RFC 7519) with its issuer's keys.
// Invariant: no part of a signature is in the result.
// Never here: judging the claims (core/features/enrollment/token.ts).

import { type Credential, NO_TOKENS } from '../../../core/features/enrollment/contract.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import { isJsonObject, parseJson } from '../../../core/lib/json.ts';
import type { IssuerKeys } from './issuer-keys.ts';
import { type EstResponse, errorResponse, unavailable } from './response.ts';
import { isForPeople, type TokenConfig } from './settings.ts';
import { BAD_SIGNATURE, signatureError, TOO_MANY_KEYS, UNKNOWN_KEY } from './signature.ts';

const JWT = /^[\w-]+\.([\w-]+)\.[\w-]*$/;
/** Other keys could change these results. */
const KEY_ERRORS: ReadonlyMap<unknown, string> = new Map([
  [
    UNKNOWN_KEY,
    'the token\'s "kid" and "alg" match no key of its issuer; if the key is new, try again',
  ],
  [TOO_MANY_KEYS, 'the token fits too many keys of its issuer; it needs a "kid" that selects one'],
  [BAD_SIGNATURE, "the token's signature is invalid"],
]);

export async function verifyToken(
  token: string,
  section: TokenConfig | undefined,
  issuerKeys: IssuerKeys,
): Promise<Credential | EstResponse> {
  if (section === undefined || isForPeople(section)) return invalid(NO_TOKENS);
  if (token === '') return invalid('the token is empty; check the step that gets it');
  const claims = parseJson(Buffer.from(JWT.exec(token)?.[1] ?? '', 'base64url').toString());
  if (!isJsonObject(claims))
    return invalid('the token is not a JWT; send it without quotes or other text');
  if (claims['iss'] !== section.issuer) {
    const state = 'iss' in claims ? 'must be the configured issuer' : 'is missing';
    const reason = `the token's claim "iss" ${state}`;
    const values = `expected "${section.issuer}", got ${JSON.stringify(claims['iss']) ?? 'none'}`;
    return { ...invalid(reason), explanation: `${reason} (${values})` };
  }
  const cached = await issuerKeys.cached(section);
  if (cached instanceof Error) return outage(cached);
  let error = await signatureError(token, cached);
  if (KEY_ERRORS.has(error?.code)) {
    // The issuer may have rotated its keys.
    const latest = await issuerKeys.refresh(section, 'unknown key');
    if (!(latest instanceof Error)) error = await signatureError(token, latest);
    else if (error?.code === UNKNOWN_KEY) return outage(latest);
  }
  if (error === undefined) return { type: 'token', claims };
  if (error.code === 'ERR_JOSE_ALG_NOT_ALLOWED') {
    return invalid('the token\'s "alg" must be an RSA, ECDSA or Ed25519 algorithm');
  }
  const reason = KEY_ERRORS.get(error.code);
  if (reason === undefined) return invalid(`the token is invalid: ${errorMessage(error)}`);
  if (section.jwksFile === undefined || error.code === TOO_MANY_KEYS) return invalid(reason);
  const hint = `if the issuer has changed its keys, update jwks_file: ${section.jwksFile}`;
  return { ...invalid(reason), explanation: `${reason} (${hint})` };
}

function invalid(reason: string): EstResponse {
  return errorResponse(401, reason, 'unauthorized');
}

function outage({ message }: Error): EstResponse {
  const reason = "the keys of the token's issuer are unavailable";
  return { ...unavailable(reason), explanation: `${reason}: ${message}` };
}
