// Explains why a login, or a request to the provider, has failed.
// Invariant: an explanation never has the client secret, even if the provider echoes it.

import { errorMessage } from '../../../core/lib/errors.ts';
import { type Refusal, refusal } from '../../../core/runtime/result.ts';
import { sanitizeLine } from '../../../io/printable.ts';
import type { OidcConfig } from './settings.ts';

/** The members of openid-client's errors that tell them apart. */
interface LibraryError {
  readonly name?: string;
  readonly status?: number;
  /** An OAuth error code (RFC 6749 §4.1.2.1, §5.2). */
  readonly error?: string;
  readonly error_description?: string;
  readonly cause?: unknown;
}

export const MAX_ERROR_LENGTH = 300;
const CHECK_PROVIDER = 'check the provider, and issuer in [oidc]; tokens still work';
const CHECK_CLIENT = 'check client_id, client_secret and client_auth_method in [oidc]';
const CHECK_CLOCKS = 'check the clocks of this node and the provider';
const RETRY = "log in again, and if that fails, check the provider's log";

/** By the claim or parameter that the library's message quotes. */
const MISMATCHES: readonly (readonly [name: string, error: string, fix: string])[] = [
  ['iss', 'the response is from the wrong issuer', 'check issuer in [oidc]'],
  ['aud', 'the ID token has the wrong audience', 'check client_id in [oidc]'],
  ['nonce', 'the ID token has the wrong nonce, so it is from another login', RETRY],
  ['state', 'the response has the wrong state, so it is from another login', 'log in again'],
  ['exp', 'the ID token has expired', CHECK_CLOCKS],
  ['nbf', 'the ID token is not valid yet', CHECK_CLOCKS],
];

const OAUTH_FIXES: ReadonlyMap<string, string> = new Map([
  ['access_denied', 'log in again, or ask for access to this application at the provider'],
  ['invalid_client', CHECK_CLIENT],
  ['unauthorized_client', CHECK_CLIENT],
  ['invalid_scope', 'check scopes in [oidc]'],
]);

/** The provider cannot be reached, or is not the configured one. */
export class ProviderError extends Error {}

export function explain(thrown: unknown, { clientSecret }: OidcConfig): Refusal {
  const refused = classify(thrown as LibraryError);
  const error = refused.error.replaceAll(clientSecret, '[redacted]');
  return { ...refused, error: sanitizeLine(error, MAX_ERROR_LENGTH) };
}

function classify(thrown: LibraryError): Refusal {
  const { name, status, error: code, error_description: description, cause } = thrown;
  // The library wraps specific errors in general ones.
  const specific = cause instanceof Error ? cause : thrown;
  const message = errorMessage(specific);
  if (specific instanceof ProviderError) return refusal('unavailable', message, CHECK_PROVIDER);
  if (cause instanceof Response) {
    const error = `the provider sent an unexpected response (HTTP ${cause.status})`;
    return refusal('unavailable', error, CHECK_PROVIDER);
  }
  if (code !== undefined) {
    // The token endpoint's description could quote our request, in any encoding.
    const detail = name === 'AuthorizationResponseError' && description ? ` (${description})` : '';
    return invalid(`the provider refused the login: ${code}${detail}`, OAUTH_FIXES.get(code));
  }
  if (status === 401) return invalid("the provider rejected Akamu's credentials", CHECK_CLIENT);
  const [, error, fix] = MISMATCHES.find(([quoted]) => message.includes(`"${quoted}"`)) ?? [];
  return invalid(error ?? `the provider's response is invalid: ${message}`, fix);
}

function invalid(error: string, fix: string = RETRY): Refusal {
  return refusal('invalid_credentials', error, fix);
}
