// Sends one request to a server that the operator has configured, directly or through an HTTP proxy.
// Invariant: each request has its own connection, because a pooled one or a resumed TLS session would
// skip the revocation check. No redirect is followed.

import { once } from 'node:events';
import { type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { connectionError } from '../connection-error.ts';
import type { ClientTls } from '../pki/client-tls.ts';
import { unlessAborted } from '../timeout.ts';
import { openTunnel, ProxyError, proxyAt } from './proxy.ts';

export interface OutgoingRequest {
  /** A user name and password in it are sent as basic authentication. */
  readonly url: URL;
  readonly method: string;
  readonly headers: OutgoingHttpHeaders;
  readonly body: string | undefined;
  readonly tls: ClientTls;
  readonly proxy: ProxySetting | undefined;
  /** Covers the whole exchange, including the response's body. */
  readonly signal: AbortSignal;
}

export interface ProxySetting {
  readonly url: string;
  /** How errors refer to the setting. */
  readonly name: string;
}

/** The request's own timeout is usually shorter. */
const TUNNEL_LIMITS = { connectMs: 60_000, headBytes: 8_192 };

/** The connection closes when the response has been read or destroyed. */
export async function sendRequest(outgoing: OutgoingRequest): Promise<IncomingMessage> {
  const { url, method, headers, body, signal } = outgoing;
  const socket = await openConnection(outgoing);
  // The socket already speaks TLS where the URL requires it.
  const transport = {
    protocol: 'http:',
    defaultPort: defaultPort(url),
    createConnection: () => socket,
  };
  // Until the request takes the socket over, an error on it would end the process.
  socket.on('error', () => {});
  return new Promise<IncomingMessage>((resolve, reject) => {
    request(url, { method, headers, signal, ...transport }, resolve)
      .on('error', reject)
      .on('close', () => {
        socket.destroy();
        // After `101 Switching Protocols`, there is neither a response nor an error.
        reject(new Error('the connection closed without a response'));
      })
      .end(body);
  }).catch((error: unknown) => {
    socket.destroy();
    throw error;
  });
}

async function openConnection({ url, proxy, tls, signal }: OutgoingRequest): Promise<Socket> {
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const port = Number(url.port || defaultPort(url));
  const trust = url.protocol === 'https:' ? await unlessAborted(signal, tls()) : undefined;
  const socket = proxy && (await tunnel(proxy, `${url.hostname}:${port}`, signal));
  if (trust === undefined) return socket ?? connect({ host, port });
  return connectTls({ host, port, socket, ...trust, ...(!isIP(host) && { servername: host }) });
}

/** The proxy resolves the name in `target`, since this host may have no public DNS. */
async function tunnel(setting: ProxySetting, target: string, signal: AbortSignal): Promise<Socket> {
  const proxy = proxyAt(setting.url, []);
  // An error also closes the socket, which `openTunnel` reports.
  const socket = connect({ host: proxy.host, port: proxy.port, signal }).on('error', () => {});
  try {
    await once(socket, 'connect');
    await openTunnel(socket, proxy, target, TUNNEL_LIMITS);
    return socket;
  } catch (error) {
    socket.destroy();
    const reason =
      error instanceof ProxyError ? `the proxy ${error.message}` : connectionError(error);
    throw new Error(`${reason}; check ${setting.name}`);
  }
}

function defaultPort({ protocol }: URL): number {
  return protocol === 'https:' ? 443 : 80;
}
