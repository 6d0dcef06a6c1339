// Reaches a host through an HTTP proxy, with CONNECT (RFC 9110 §9.3.6).
// Validation gives the proxy an address that the policy has approved, never a name to resolve.
// That rules out a proxied GET, where the proxy replaces the Host header with the URL's address.

import { request } from 'node:http';
import type { Socket } from 'node:net';
import { ipToBytes } from '../../core/lib/names/ip-address.ts';
import { covers, type IpNetwork, parseNetwork } from '../../core/lib/names/ip-network.ts';
import { formatDuration } from '../../core/lib/time.ts';

/** A failure of the proxy or its settings. The message completes "the proxy …". */
export class ProxyError extends Error {}

export interface HttpProxy {
  readonly host: string;
  readonly port: number;
  /** The value of Proxy-Authorization, if the proxy needs a login. */
  readonly authorization: string | undefined;
  /** Networks that are connected to directly. */
  readonly bypass: readonly IpNetwork[];
}

/** `url` is the validated setting. */
export function proxyAt(url: string, bypass: readonly string[]): HttpProxy {
  const { hostname, port, username, password } = new URL(url);
  const login = Buffer.from(decodeURIComponent(`${username}:${password}`)).toString('base64');
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port || 80),
    authorization: username === '' ? undefined : `Basic ${login}`,
    bypass: bypass.flatMap((text) => parseNetwork(text) ?? []),
  };
}

/** The proxy to use for an IP address; undefined to connect directly. */
export function proxyFor(address: string, proxy: HttpProxy | undefined): HttpProxy | undefined {
  return proxy?.bypass.some((network) => covers(network, ipToBytes(address)!)) ? undefined : proxy;
}

/**
 * Asks the proxy on `socket` for a tunnel to `peer` (`host:port`). Rejects with a ProxyError
 * if the proxy is unusable, and with an Error if another address may work.
 */
export function openTunnel(
  socket: Socket,
  { authorization }: HttpProxy,
  peer: string,
  limits: { readonly connectMs: number; readonly headBytes: number },
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const timer = setTimeout(() => {
    reject(new Error(`timed out after ${formatDuration(limits.connectMs)}`));
  }, limits.connectMs);
  const login = authorization && { 'Proxy-Authorization': authorization };
  request({
    createConnection: () => socket,
    method: 'CONNECT',
    path: peer,
    headers: { Host: peer, 'User-Agent': 'akamu', Connection: 'keep-alive', ...login },
    maxHeaderSize: limits.headBytes,
    // Lines may end in a bare LF (RFC 9112 §2.2).
    insecureHTTPParser: true,
  })
    .on('connect', ({ statusCode = 0 }) => {
      if (statusCode >= 200 && statusCode < 300) resolve();
      else reject(rejection(statusCode, peer));
    })
    .on('error', (error) => {
      if ('rawPacket' in error) reject(new ProxyError('sent a response that is not HTTP'));
      else reject(new Error('the proxy closed the connection'));
    })
    .end();
  return promise.finally(() => clearTimeout(timer));
}

function rejection(status: number, peer: string): Error {
  if (status === 407 || status === 401)
    return new ProxyError(`rejected the login (HTTP ${status})`);
  const advice = status === 403 ? `; it must allow CONNECT to ${peer}` : '';
  return new Error(`the proxy returned HTTP ${status}${advice}`);
}
