// The `fetch` for requests to the provider, under the node's policy for outgoing TLS.
// Invariant: nothing leaves the host unencrypted, no redirect is followed, and responses are bounded.

import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { CustomFetch, CustomFetchOptions } from 'openid-client';
import { connectionError } from '../../../io/connection-error.ts';
import type { ClientTls } from '../../../io/pki/client-tls.ts';
import { ProviderError } from './errors.ts';
import { isConfidential } from './settings.ts';

const MAX_RESPONSE_BYTES = 1024 * 1024;

export function providerFetch(tls: ClientTls): CustomFetch {
  return async (address, options) => {
    const url = new URL(address);
    try {
      if (!isConfidential(url)) throw new Error('it does not use HTTPS');
      return await readResponse(await send(url, options, tls));
    } catch (error) {
      const reason = options.signal?.aborted ? 'timed out' : connectionError(error);
      throw new ProviderError(`cannot reach the provider at ${url.host}: ${reason}`);
    }
  };
}

function send(url: URL, { method, headers, body, signal }: CustomFetchOptions, tls: ClientTls) {
  // A pooled connection or a resumed TLS session would skip the revocation check.
  const options = { method, headers, signal, agent: false };
  return new Promise<IncomingMessage>((resolve, reject) => {
    const request =
      url.protocol === 'https:'
        ? httpsRequest(url, { ...options, ...tls() }, resolve)
        : httpRequest(url, options, resolve);
    request.on('error', reject).end(body?.toString());
  });
}

async function readResponse(message: IncomingMessage): Promise<Response> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of message) {
    bytes += chunk.length;
    if (bytes > MAX_RESPONSE_BYTES) throw new Error('its response is larger than 1 MiB');
    chunks.push(chunk);
  }
  const headers = Object.entries(message.headers).map(([name, value]) => [name, String(value)]);
  return new Response(Buffer.concat(chunks), { status: message.statusCode!, headers });
}
