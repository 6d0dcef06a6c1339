// Authenticates Akamu at the token endpoint (RFC 6749 §2.3.1), and remembers a rejected secret.
// Invariant: only the token endpoint's response starts or ends a rejection, never a callback.

import { type FailureKind, type ProviderError, tokenError } from './errors.ts';
import { jsonOf } from './transport.ts';

/** Akamu's registration at a provider, as a confidential client. */
export interface Registration {
  readonly issuer: string;
  readonly clientId: string;
  readonly clientSecret: string;
  readonly clientAuthMethod: 'client_secret_post' | 'client_secret_basic';
  readonly proxy: string | undefined;
  /** Where these settings are, unless that is `[oidc]`. */
  readonly section?: string;
}

/** Posts a form to the token endpoint, with further headers. */
type Post = (form: URLSearchParams, headers: Record<string, string>) => Promise<Response>;
type Result = Response | ProviderError;

interface Rejection {
  readonly error: ProviderError;
  /** Repeats the request with an invented code. */
  readonly probe: () => Promise<Result>;
  hasProbeFailed?: true;
}

const METHODS = ['client_secret_basic', 'client_secret_post'] as const;
/** By the values of the settings, so that a reload ends a rejection only if it changes them. */
const REJECTIONS = new Map<string, Rejection>();

/** `offered` is from the metadata, where the default is Basic (OpenID Connect Discovery §3). */
export async function requestTokens(
  post: Post,
  form: URLSearchParams,
  registration: Registration,
  offered: unknown = METHODS[0],
): Promise<Response> {
  const configured = registration.clientAuthMethod;
  const method = [configured, ...METHODS].find((each) => [offered].flat().includes(each));
  const send = async (sent: URLSearchParams): Promise<Result> => {
    const first = await authenticate(post, sent, registration, method);
    // A request that got as far as the code was authenticated.
    if (hasKind(first, 'ok', 'used') || (method ?? configured) === configured) return first;
    // Some providers accept a method that they do not list.
    const second = await authenticate(post, sent, registration);
    return hasKind(second, 'client', 'outage') ? first : second;
  };
  const result = await send(form);
  if (result instanceof Response) {
    REJECTIONS.delete(keyOf(registration));
    return result;
  }
  const probe = () => send(new URLSearchParams({ ...Object.fromEntries(form), code: 'probe' }));
  if (result.kind === 'client')
    REJECTIONS.getOrInsert(keyOf(registration), { error: result, probe });
  throw result;
}

/** Why the provider rejects this client, if it has at a login, and has not accepted it since. */
export async function clientRejection(registration: Registration): Promise<Error | undefined> {
  const rejection = REJECTIONS.get(keyOf(registration));
  if (rejection === undefined) return undefined;
  const result = await rejection.probe().catch((error: ProviderError) => error);
  if (hasKind(result, 'client')) rejection.hasProbeFailed = true;
  // A provider that checks the code first never rejects a probe, so there only a login counts.
  if (!rejection.hasProbeFailed || hasKind(result, 'client', 'outage')) return rejection.error;
  REJECTIONS.delete(keyOf(registration));
  return undefined;
}

async function authenticate(
  post: Post,
  form: URLSearchParams,
  { clientId, clientSecret, clientAuthMethod }: Registration,
  method = clientAuthMethod,
): Promise<Result> {
  // The library would also escape "-", "." and "_", which fails where a provider does not decode.
  const credentials = btoa([clientId, clientSecret].map(encodeURIComponent).join(':'));
  const fields = { ...Object.fromEntries(form), client_id: clientId, client_secret: clientSecret };
  const response = await (method === 'client_secret_basic'
    ? post(form, { authorization: `Basic ${credentials}` })
    : post(new URLSearchParams(fields), {}));
  return tokenError(response, await jsonOf(response)) ?? response;
}

function hasKind(result: Result, ...kinds: readonly (FailureKind | 'ok')[]): boolean {
  return kinds.includes(result instanceof Response ? 'ok' : result.kind);
}

function keyOf({ issuer, clientId, clientSecret, clientAuthMethod }: Registration): string {
  return JSON.stringify([issuer, clientId, clientSecret, clientAuthMethod]);
}
