// Posts to a webhook, directly or through an HTTP proxy.
// Invariant: errors never contain credentials or the path of the URL.

import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { errorCode } from '../../../core/lib/errors.ts';
import { connectionError } from '../../../io/connection-error.ts';
import { openTunnel, ProxyError, proxyAt } from '../../../io/http/proxy.ts';
import type { ClientTls } from '../../../io/pki/client-tls.ts';
import { printable } from '../../../io/printable.ts';

interface Webhook {
  readonly url: URL;
  readonly token: string | undefined;
  readonly proxy: string | undefined;
  readonly tls: ClientTls;
}

interface Response {
  readonly status: number;
  readonly retryAfter: string;
  /** The start of the body. */
  readonly text: string;
}

const MAX_QUOTED = 200;
const MAX_PROXY_HEAD_BYTES = 8_192;

export class WebhookRejection extends Error {
  /** The pause that the receiver requested (RFC 9110 §10.2.3), or 0. */
  readonly retryAfterMs: number;

  constructor(message: string, retryAfter: string) {
    super(message);
    const secs = Number(retryAfter);
    const ms = Number.isNaN(secs) ? Date.parse(retryAfter) - Date.now() : secs * 1000;
    this.retryAfterMs = Math.max(ms || 0, 0);
  }
}

/** Returns the HTTP status. Rejects unless the receiver accepts the body. */
export async function postWebhook(
  webhook: Webhook,
  body: string,
  timeoutMs: number,
): Promise<number> {
  const signal = AbortSignal.timeout(timeoutMs);
  const response = await openConnection(webhook, signal, timeoutMs)
    .then((socket) => post(webhook, body, socket, signal))
    .catch((error: Error) => {
      if (signal.aborted) throw new Error(`timed out after ${timeoutMs / 1000} s`);
      const isAbsent = ['ECONNREFUSED', 'ENOTFOUND'].includes(errorCode(error) ?? '');
      const fix = '; check webhook_url and that the receiver is running, or set webhook_proxy';
      throw new Error(`${connectionError(error)}${isAbsent ? fix : ''}`);
    });
  if (response.status < 300) return response.status;
  throw new WebhookRejection(rejection(response, webhook.url), response.retryAfter);
}

async function openConnection(
  { url, proxy, tls }: Webhook,
  signal: AbortSignal,
  timeoutMs: number,
): Promise<Socket> {
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const port = Number(url.port || defaultPort(url));
  const trust = url.protocol === 'https:' ? tls() : undefined;
  const socket =
    proxy === undefined
      ? undefined
      : await tunnel(proxy, `${url.hostname}:${port}`, signal, timeoutMs);
  if (trust === undefined) return socket ?? connect({ host, port });
  return connectTls({
    host,
    port,
    socket,
    ...trust,
    ...(!isIP(host) && { servername: host }),
  });
}

/** The proxy resolves the name in `target`, since this host may have no public DNS. */
async function tunnel(
  proxyUrl: string,
  target: string,
  signal: AbortSignal,
  connectMs: number,
): Promise<Socket> {
  const proxy = proxyAt(proxyUrl, []);
  // An error also closes the socket, which `openTunnel` reports.
  const socket = connect({ host: proxy.host, port: proxy.port, signal }).on('error', () => {});
  try {
    await once(socket, 'connect');
    await openTunnel(socket, proxy, target, { connectMs, headBytes: MAX_PROXY_HEAD_BYTES });
    return socket;
  } catch (error) {
    socket.destroy();
    const reason =
      error instanceof ProxyError ? `the proxy ${error.message}` : connectionError(error as Error);
    throw new Error(`${reason}; check webhook_proxy`);
  }
}

/** Node.js sends a user name and password in the URL as basic authentication. */
function post(
  { url, token }: Webhook,
  body: string,
  socket: Socket,
  signal: AbortSignal,
): Promise<Response> {
  const headers = {
    'Content-Type': 'application/json',
    'User-Agent': 'akamu',
    ...(token !== undefined && { Authorization: `Bearer ${token}` }),
  };
  // The socket already speaks TLS where the URL requires it.
  const transport = {
    protocol: 'http:',
    defaultPort: defaultPort(url),
    createConnection: () => socket,
  };
  return new Promise<Response>((resolve, reject) => {
    const read = (response: IncomingMessage): void => {
      let text = '';
      response.setEncoding('utf8').on('data', (chunk: string) => {
        text += chunk;
        if (text.length >= MAX_QUOTED) response.destroy();
      });
      const retryAfter = response.headers['retry-after'] ?? '';
      response.on('close', () => resolve({ status: response.statusCode!, retryAfter, text }));
    };
    request(url, { method: 'POST', headers, signal, ...transport }, read)
      .on('error', reject)
      .end(body);
  }).finally(() => socket.destroy());
}

function defaultPort({ protocol }: URL): number {
  return protocol === 'https:' ? 443 : 80;
}

function rejection({ status, text }: Response, { pathname }: URL): string {
  // An error page may repeat the path, which is a credential.
  const isQuotable = [400, 422].includes(status) && text !== '' && !text.includes(pathname);
  const quoted = isQuotable ? ` (${printable(text.slice(0, MAX_QUOTED), ' ').trim()})` : '';
  return `the webhook returned HTTP ${status}${quoted}${adviceFor(status)}`;
}

function adviceFor(status: number): string {
  if (status < 400) return '; redirects are not followed, so set webhook_url to the final URL';
  if (status === 400 || status === 422) return '; check webhook_format';
  if (status === 401 || status === 403) return '; check webhook_url and webhook_token';
  return status === 404 || status === 405 ? '; check webhook_url' : '';
}
