// Explains why a login, or a request to the provider, has failed.
// Invariant: an explanation never has the client secret, even if the provider echoes it.

import { errorMessage } from '../../core/lib/errors.ts';
import type { JsonObject } from '../../core/lib/json.ts';
import { type Refusal, refusal } from '../../core/runtime/result.ts';
import { sanitizeLine } from '../../io/printable.ts';

/**
 * `client`: the token endpoint rejects Akamu's credentials. `token`: the ID token is invalid.
 * The others can come from a visitor's own callback: it reports an outage, a cancellation or a
 * refusal, its code is `used` up or invented, or something else is wrong with the `callback`.
 */
const CODES = {
  outage: 'unavailable',
  client: 'unavailable',
  token: 'invalid_credentials',
  'reported outage': 'unavailable',
  canceled: 'invalid_credentials',
  refused: 'permission_denied',
  used: 'invalid_credentials',
  callback: 'invalid_credentials',
} as const;

export type FailureKind = keyof typeof CODES;

export const MAX_ERROR_LENGTH = 1_000;
/** RFC 6749 §4.1.2.1. Other endpoints send them too. */
export const OUTAGE_CODES: readonly unknown[] = ['temporarily_unavailable', 'server_error'];
const CLIENT_CODES: readonly unknown[] = ['invalid_client', 'unauthorized_client'];
const CHECK_PROVIDER =
  'check the provider, and issuer and proxy in [oidc]; operator tokens still work';
const CHECK_CLIENT =
  'check client_id and client_secret in [oidc], and that client_auth_method is the one registered at the provider';
const ASK_FOR_ACCESS = 'ask for access to this application, or try again with another account';
const CHECK_SCOPES = 'remove the scopes that the provider does not offer from scopes in [oidc]';
const CHECK_CLOCKS = 'check the clocks of this node and the provider';
const RETRY = "log in again, and if that fails, check the provider's log";

export const SHARED_SECRET_SIGNATURE = [
  'the provider does not sign its ID tokens with a public key, but with an algorithm such as HS256',
  'give the provider an RSA or EC signing key, so that it uses RS256 or ES256',
] as const;

/** By the library's message. Any other error means that the provider has sent garbage. */
const MISMATCHES: readonly (readonly [RegExp, FailureKind, error: string, fix: string])[] = [
  [/response parameter/, 'callback', 'the callback has the wrong issuer', RETRY],
  [/[pP]arameters"|only once|hybrid/, 'callback', 'the callback is malformed', RETRY],
  [/"nonce"/, 'callback', 'the ID token has the wrong nonce, so it is from another login', RETRY],
  [/"iss"/, 'token', 'the JWT is from the wrong issuer', 'check issuer in [oidc]'],
  [/"aud"/, 'token', 'the JWT has the wrong audience', 'check client_id in [oidc]'],
  [/"alg"|JWS algorithm/, 'token', ...SHARED_SECRET_SIGNATURE],
  [/"exp"/, 'token', 'the ID token has expired', CHECK_CLOCKS],
  [/"nbf"/, 'token', 'the ID token is not valid yet', CHECK_CLOCKS],
  [/signature verification/, 'token', "the ID token's signature verification failed", RETRY],
];

export class ProviderError extends Error {
  readonly fix: string;
  readonly kind: FailureKind;

  constructor(message: string, fix: string = CHECK_PROVIDER, kind: FailureKind = 'outage') {
    super(message);
    this.fix = fix;
    this.kind = kind;
  }
}

/** The fix names the settings in `[oidc]`, so it suits only the console. */
export function explain(
  thrown: unknown,
  { clientSecret }: { readonly clientSecret: string },
): Refusal & { readonly kind: FailureKind } {
  const { message, fix, kind } = classify(thrown as Error);
  const error = sanitizeLine(message.replaceAll(clientSecret, '[redacted]'), MAX_ERROR_LENGTH);
  return { ...refusal(CODES[kind], error, fix), kind };
}

/** The error in a response of the token endpoint (RFC 6749 §5.2), if it has one. */
export function tokenError(response: Response, body: JsonObject): ProviderError | undefined {
  const { error: code, error_description: description } = body;
  // The description could quote our request, in any encoding. Entra ID's error number is safe.
  const number = /AADSTS\d{1,9}/.exec(JSON.stringify(description ?? ''))?.[0];
  const reason = withDetail(typeof code === 'string' ? code : `HTTP ${response.status}`, number);
  if (code === 'invalid_grant')
    return new ProviderError(`this login has expired or was used: ${reason}`, RETRY, 'used');
  const isChallenge = !response.ok && response.headers.has('www-authenticate');
  if (response.status === 401 || isChallenge || CLIENT_CODES.includes(code))
    return new ProviderError(`the provider rejected the client: ${reason}`, CHECK_CLIENT, 'client');
  if (typeof code === 'string')
    return new ProviderError(`the provider refused the code: ${reason}`, RETRY, 'callback');
  return response.ok ? undefined : unexpected(response);
}

export function unexpected({ status }: Response): ProviderError {
  return new ProviderError(`the provider sent an unexpected response (HTTP ${status})`);
}

function classify(thrown: Error): ProviderError {
  const { cause } = thrown;
  if (cause instanceof Response) return unexpected(cause);
  if (cause instanceof URLSearchParams) return callbackError(cause);
  // The library wraps specific errors in general ones.
  const specific = cause instanceof Error ? cause : thrown;
  if (specific instanceof ProviderError) return specific;
  const message = errorMessage(specific);
  const [, kind, error, fix] = MISMATCHES.find(([pattern]) => pattern.test(message)) ?? [];
  return new ProviderError(error ?? `the provider's response is invalid: ${message}`, fix, kind);
}

/** RFC 6749 §4.1.2.1 has one code for a refusal and a cancellation, so the provider's words decide. */
function callbackError(parameters: URLSearchParams): ProviderError {
  const { error = '', error_description, error_subcode } = Object.fromEntries(parameters);
  const reason = withDetail(error, error_description);
  if (OUTAGE_CODES.includes(error))
    return new ProviderError(`the provider has an outage: ${reason}`, RETRY, 'reported outage');
  if (/cancel|abort|declined|consent_denied/i.test(`${reason} ${error_subcode}`))
    return new ProviderError(`the login was canceled: ${reason}`, 'log in again', 'canceled');
  const message = `the provider refused the login: ${reason}`;
  if (error === 'access_denied') return new ProviderError(message, ASK_FOR_ACCESS, 'refused');
  // Entra ID reports an unknown scope as `invalid_client`.
  if (/(\b|_)scopes?\b/i.test(reason)) return new ProviderError(message, CHECK_SCOPES, 'callback');
  return new ProviderError(
    message,
    CLIENT_CODES.includes(error) ? CHECK_CLIENT : RETRY,
    'callback',
  );
}

function withDetail(code: string, detail: string | undefined): string {
  return detail ? `${code} (${detail})` : code;
}
