// Reaches a host through an HTTP proxy, with CONNECT (RFC 9110 §9.3.6).
// Validation gives the proxy an address that the policy has approved, never a name to resolve.
// That rules out a proxied GET, where the proxy replaces the Host header with the URL's address.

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
  let cleanUp = (): void => {};
  return new Promise<void>((resolve, reject) => {
    const fail = (reason: string): void => reject(new Error(reason));
    const onClose = (): void => fail('the proxy closed the connection');
    let head = '';
    const onData = (chunk: Buffer): void => {
      head += chunk.toString('latin1');
      if (!/\n\r?\n/.test(head) && head.length <= limits.headBytes) return;
      const status = /^HTTP\/1\.[01] (\d{3})/.exec(head)?.[1];
      if (status?.startsWith('2')) resolve();
      else reject(rejection(status, peer));
    };
    const timer = setTimeout(
      fail,
      limits.connectMs,
      `timed out after ${formatDuration(limits.connectMs)}`,
    );
    cleanUp = () => {
      clearTimeout(timer);
      socket.off('data', onData).off('close', onClose);
    };
    const login = authorization === undefined ? '' : `Proxy-Authorization: ${authorization}\r\n`;
    socket.on('data', onData).on('close', onClose);
    socket.write(`CONNECT ${peer} HTTP/1.1\r\nHost: ${peer}\r\nUser-Agent: akamu\r\n${login}\r\n`);
  }).finally(() => cleanUp());
}

function rejection(status: string | undefined, peer: string): Error {
  if (status === undefined) return new ProxyError('sent a response that is not HTTP');
  if (status === '407' || status === '401')
    return new ProxyError(`rejected the login (HTTP ${status})`);
  const advice = status === '403' ? `; it must allow CONNECT to ${peer}` : '';
  return new Error(`the proxy returned HTTP ${status}${advice}`);
}
