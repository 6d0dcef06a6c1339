// `fetch` for an identity provider that the operator has configured, under the node's policy for
// outgoing TLS. Invariant: nothing leaves the host unencrypted, and responses are bounded.

import type { IncomingMessage } from 'node:http';
import { unzipSync } from 'node:zlib';
import { connectionError } from '../connection-error.ts';
import { isLoopbackHost } from '../own-addresses.ts';
import { type OutgoingRequest, sendRequest } from './outgoing.ts';

const MAX_RESPONSE_BYTES = 1024 * 1024;

/** Whether what is exchanged with this URL is encrypted, or stays on the host. */
export function isConfidential({ protocol, hostname }: URL): boolean {
  return protocol === 'https:' || (protocol === 'http:' && isLoopbackHost(hostname));
}

/** The message of its error is the host and the reason. */
export async function secureFetch(request: OutgoingRequest): Promise<Response> {
  const { url, signal } = request;
  try {
    if (!isConfidential(url)) throw new Error('it does not use HTTPS');
    // Plain HTTP goes to this host, and the proxy would see any secret in it.
    const proxy = url.protocol === 'https:' ? request.proxy : undefined;
    return await readResponse(await sendRequest({ ...request, proxy }));
  } catch (error) {
    throw new Error(`${url.host}: ${signal.aborted ? 'timed out' : connectionError(error)}`);
  }
}

async function readResponse(message: IncomingMessage): Promise<Response> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of message) {
    bytes += chunk.length;
    if (bytes > MAX_RESPONSE_BYTES) throw new Error('its response is larger than 1 MiB');
    chunks.push(chunk);
  }
  const headers = Object.entries(message.headers).map(([name, value]): [string, string] => [
    name,
    String(value),
  ]);
  const sent = Buffer.concat(chunks);
  // A request without Accept-Encoding allows compression (RFC 9110 §12.5.3).
  const isZipped = bytes > 0 && /gzip|deflate/i.test(message.headers['content-encoding'] ?? '');
  const body = isZipped ? unzipSync(sent, { maxOutputLength: MAX_RESPONSE_BYTES }) : sent;
  return new Response(body, { status: message.statusCode!, headers });
}
