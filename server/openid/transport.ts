// The `fetch` that openid-client uses for requests to the provider.
// Invariant: an endpoint that is unreachable, overloaded or broken throws a ProviderError.

import type { CustomFetch } from 'openid-client';
import { errorMessage } from '../../core/lib/errors.ts';
import { isJsonObject, type JsonObject, parseJson } from '../../core/lib/json.ts';
import { secureFetch } from '../../io/http/secure-fetch.ts';
import type { ClientTls } from '../../io/pki/client-tls.ts';
import { OUTAGE_CODES, ProviderError, unexpected } from './errors.ts';

export function providerFetch(
  tls: ClientTls,
  proxyUrl: string | undefined,
  section = '[oidc]',
): CustomFetch {
  const proxy = proxyUrl === undefined ? undefined : { url: proxyUrl, name: `proxy in ${section}` };
  return async (address, { method, headers, body, signal }) => {
    const request = { url: new URL(address), method, headers, body: body?.toString(), tls, proxy };
    // `discover` sets a timeout, so the library always passes a signal.
    const response = await secureFetch({ ...request, signal: signal! }).catch((error: unknown) => {
      throw new ProviderError(`cannot reach the provider at ${errorMessage(error)}`);
    });
    const { error, keys } = await jsonOf(response);
    if (response.status >= 500 || response.status === 429 || OUTAGE_CODES.includes(error))
      throw unexpected(response);
    const isKeySet = response.ok && Array.isArray(keys) && !('authorization' in headers);
    return isKeySet ? Response.json({ keys: distinctKeys(keys.filter(isJsonObject)) }) : response;
  };
}

/** Empty unless the body is a JSON object, whatever its media type. The body stays readable. */
export async function jsonOf(response: Response): Promise<JsonObject> {
  const body = parseJson(await response.clone().text());
  return isJsonObject(body) ? body : {};
}

/** The library refuses a token that two entries fit, even if they are the same key. */
function distinctKeys(keys: readonly JsonObject[]): readonly object[] {
  const forSigning = keys.filter(({ use = 'sig', key_ops: operations = 'verify' }) => {
    return use === 'sig' && [operations].flat().includes('verify');
  });
  const copies = Map.groupBy(forSigning, ({ kid, n, x, pub }) => JSON.stringify([kid, n, x, pub]));
  return [...copies.values()].map(([key, ...others]) => {
    return others.every(({ alg }) => alg === key!['alg']) ? key! : { ...key, alg: undefined };
  });
}
