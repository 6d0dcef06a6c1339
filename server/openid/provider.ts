// The authorization code flow with PKCE (OpenID Connect Core §3.1, RFC 7636), through openid-client.
// Invariant: the library is loaded on first use. The result of `discover` caches the provider's
// keys. Pass what these functions throw to `explain`.

import type { Configuration } from 'openid-client';
import { rawValuesOf } from '../../core/lib/claims.ts';
import type { JsonObject } from '../../core/lib/json.ts';
import type { ClientTls } from '../../io/pki/client-tls.ts';
import { sanitizeLine } from '../../io/printable.ts';
import type { Attempt } from './attempt.ts';
import { type Registration, requestTokens } from './client-auth.ts';
import { explain, ProviderError, SHARED_SECRET_SIGNATURE } from './errors.ts';
import { providerFetch } from './transport.ts';

/** Who has logged in. */
export interface Identity {
  readonly issuer: string;
  readonly clientId: string;
  readonly subject: string;
  readonly isPairwise: boolean;
  /** Those of the ID token, and then those of UserInfo, unless that request failed. */
  readonly claims: readonly JsonObject[];
  readonly userInfoError?: string;
  /** That request failed, and not because the provider refuses it. */
  readonly isUserInfoDown?: boolean;
  /** UserInfo was about another subject. */
  readonly hasForeignUserInfo?: boolean;
}

/** For each request. */
const TIMEOUT_SECS = 10;
const MAX_NAME_LENGTH = 100;
const CLOCK_TOLERANCE_SECS = 60;
/** Its documentation does not have `prompt=login`. */
const GOOGLE = 'https://accounts.google.com';
/** The query of a first page that lets the person choose an account. */
export const OTHER_ACCOUNT = 'account=other';

/** Fetches the provider's metadata. */
export async function discover(
  registration: Registration,
  tls: ClientTls,
  timeoutSecs: number = TIMEOUT_SECS,
): Promise<Configuration> {
  const client = await import('openid-client');
  const { issuer, clientId, proxy, section } = registration;
  const url = new URL(`${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`);
  const fetch = providerFetch(tls, proxy, section);
  const tolerance = { [client.clockTolerance]: CLOCK_TOLERANCE_SECS };
  // `requestTokens` adds the credentials.
  const provider = await client.discovery(url, clientId, tolerance, () => {}, {
    [client.customFetch]: fetch,
    timeout: timeoutSecs,
    execute: [
      // Verifies the ID token's signature.
      client.enableNonRepudiationChecks,
      ...(url.protocol === 'http:' ? [client.allowInsecureRequests] : []),
    ],
  });
  const metadata = provider.serverMetadata();
  const { issuer: actual, id_token_signing_alg_values_supported: algorithms } = metadata;
  // The library's own comparison would let Entra ID's "common" issuer stand for every tenant.
  if (actual !== issuer) {
    const fix = actual.includes('{tenantid}')
      ? 'put your tenant ID in issuer in [oidc]'
      : 'if that is the right provider, copy its issuer into [oidc]';
    throw new ProviderError(`the provider's issuer is "${actual}", not "${issuer}"`, fix);
  }
  if (
    Array.isArray(algorithms) &&
    algorithms.length > 0 &&
    algorithms.every((name) => /^HS/.test(name))
  ) {
    throw new ProviderError(...SHARED_SECRET_SIGNATURE);
  }
  provider[client.customFetch] = (address, request) => {
    if (!(request.body instanceof URLSearchParams)) return fetch(address, request);
    const post = (body: URLSearchParams, more: object) => {
      const signal = AbortSignal.timeout(timeoutSecs * 1000);
      return fetch(address, { ...request, body, headers: { ...request.headers, ...more }, signal });
    };
    const offered = metadata.token_endpoint_auth_methods_supported;
    return requestTokens(post, request.body, registration, offered);
  };
  return provider;
}

/** `query` is that of the request for the first page. */
export async function authorizationUrl(
  provider: Configuration,
  { state, nonce, verifier }: Attempt,
  redirectUri: URL,
  scopes: readonly string[],
  query = '',
): Promise<string> {
  const client = await import('openid-client');
  const { issuer, prompt_values_supported: prompts } = provider.serverMetadata();
  // Many providers refuse `select_account`, but all must support `login` (OpenID Connect Core §15.1).
  const canSelect = issuer === GOOGLE || [prompts].flat().includes('select_account');
  return client.buildAuthorizationUrl(provider, {
    redirect_uri: redirectUri.href,
    scope: [...new Set(['openid', ...scopes])].join(' '),
    state,
    nonce,
    code_challenge: await client.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
    ...(query === OTHER_ACCOUNT && { prompt: canSelect ? 'select_account' : 'login' }),
  }).href;
}

/** Redeems the code in the callback's URL, and returns the verified identity. */
export async function redeemCode(
  provider: Configuration,
  { state, nonce, verifier }: Attempt,
  callback: URL,
  registration: Registration,
): Promise<Identity> {
  const client = await import('openid-client');
  const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
  const tokens = await client.authorizationCodeGrant(provider, callback, checks);
  // With an expected nonce, the library requires an ID token.
  const idToken = tokens.claims()!;
  if (typeof idToken.sub !== 'string' || idToken.sub === '') throw new Error('it has no subject');
  const { iss: issuer, sub: subject } = idToken;
  const metadata = provider.serverMetadata();
  const isPairwise = String(metadata.subject_types_supported) === 'pairwise';
  const claims = [idToken as JsonObject];
  const login = { issuer, clientId: registration.clientId, subject, isPairwise, claims };
  if (!metadata.userinfo_endpoint) return login;
  try {
    const userInfo = await client.fetchUserInfo(provider, tokens.access_token, subject);
    return { ...login, claims: [...claims, userInfo as JsonObject] };
  } catch (thrown) {
    // AD FS rejects its own access tokens there, and Entra ID's is on a host of its own.
    const { code, cause, response = cause } = thrown as Record<string, unknown>;
    const status = response instanceof Response ? response.status : 0;
    const userInfoError = status > 200 ? `HTTP ${status}` : explain(thrown, registration).error;
    const hasForeignUserInfo = code === 'OAUTH_JSON_ATTRIBUTE_COMPARISON_FAILED';
    const isUserInfoDown = !hasForeignUserInfo && ![400, 401, 403].includes(status);
    return { ...login, userInfoError, isUserInfoDown, hasForeignUserInfo };
  }
}

/** What the person knows their account as. It may be unverified, so show it only to them. */
export function accountName({ claims, subject }: Identity): string {
  const names = ['email', 'upn', 'preferred_username'].flatMap((each) => rawValuesOf(claims, each));
  return sanitizeLine(names.find((name) => typeof name === 'string') || subject, MAX_NAME_LENGTH);
}
