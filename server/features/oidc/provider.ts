// The authorization code flow with PKCE (OpenID Connect Core §3.1, RFC 7636), through openid-client.
// Invariant: the library is loaded on first use, and nothing is cached, so a change of the settings
// or of the provider's keys applies to the next login. Pass what these functions throw to `explain`.

import type { Configuration } from 'openid-client';
import type { Login } from '../../../core/features/oidc/login.ts';
import type { JsonObject } from '../../../core/lib/json.ts';
import type { ClientTls } from '../../../io/pki/client-tls.ts';
import type { Attempt } from './attempt.ts';
import { ProviderError } from './errors.ts';
import type { OidcConfig } from './settings.ts';
import { providerFetch } from './transport.ts';

/** For each request. */
const TIMEOUT_SECS = 10;

/** Fetches the provider's metadata. */
export async function discover(
  { issuer, clientId, clientSecret, clientAuthMethod }: OidcConfig,
  tls: ClientTls,
  timeoutSecs: number = TIMEOUT_SECS,
): Promise<Configuration> {
  const client = await import('openid-client');
  const method =
    clientAuthMethod === 'client_secret_post' ? client.ClientSecretPost : client.ClientSecretBasic;
  const url = new URL(`${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`);
  const provider = await client.discovery(url, clientId, undefined, method(clientSecret), {
    [client.customFetch]: providerFetch(tls),
    timeout: timeoutSecs,
    execute: [
      // Verifies the ID token's signature.
      client.enableNonRepudiationChecks,
      ...(url.protocol === 'http:' ? [client.allowInsecureRequests] : []),
    ],
  });
  // The library's own comparison would let Entra ID's "common" issuer stand for every tenant.
  const actual = provider.serverMetadata().issuer;
  if (actual === issuer) return provider;
  throw new ProviderError(`the provider's issuer is "${actual}", not "${issuer}"`);
}

export async function authorizationUrl(
  provider: Configuration,
  { state, nonce, verifier }: Attempt,
  redirectUri: URL,
  scopes: readonly string[],
): Promise<string> {
  const client = await import('openid-client');
  return client.buildAuthorizationUrl(provider, {
    redirect_uri: redirectUri.href,
    scope: [...new Set(['openid', ...scopes])].join(' '),
    state,
    nonce,
    code_challenge: await client.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
  }).href;
}

/** Redeems the code in the callback's URL, and returns the verified identity. */
export async function redeemCode(
  provider: Configuration,
  { state, nonce, verifier }: Attempt,
  callback: URL,
): Promise<Omit<Login, 'mapping'>> {
  const client = await import('openid-client');
  const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
  const tokens = await client.authorizationCodeGrant(provider, callback, checks);
  // With an expected nonce, the library requires an ID token.
  const idToken = tokens.claims()!;
  if (typeof idToken.sub !== 'string' || idToken.sub === '') throw new Error('it has no subject');
  const userInfo = provider.serverMetadata().userinfo_endpoint
    ? await client.fetchUserInfo(provider, tokens.access_token, idToken.sub)
    : {};
  return { issuer: idToken.iss, subject: idToken.sub, claims: [idToken, userInfo] as JsonObject[] };
}
