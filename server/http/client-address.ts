// Determines a client's address: that of the connection, or the one that a trusted proxy reports in a
// PROXY protocol header or in X-Forwarded-For (to which each proxy appends an entry).
// Invariant: only a trusted proxy can override the address of the connection.

import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';
import { bytesToIp, ipToBytes, mappedIpv4 } from '../../core/lib/names/ip-address.ts';
import {
  covers,
  type IpNetwork,
  networkText,
  parseNetwork,
} from '../../core/lib/names/ip-network.ts';
import { readSender, type Sender } from '../../core/lib/sender.ts';
import type { Log } from '../../io/log.ts';
import type { Config } from '../config/config.ts';
import { intercept, rejectWithWarning } from './intercept.ts';
import { MAX_SIGNATURE_LENGTH, parseProxyHeader } from './proxy-header.ts';

/** Rate limits group IPv6 clients by prefix, since one customer has at least a /64. */
const IPV6_BITS = 64;
const MAX_HOPS = 16;
/**
 * How many connections are checked for a header while `proxy_protocol` is off. A check costs CPU
 * time, and a few are enough, because a load balancer sends the header on every connection.
 */
const SAMPLES_PER_SECOND = 10;

/** The address that each connection's PROXY protocol header reported. */
const SOURCES = new WeakMap<Socket, Uint8Array>();
/** Each value of `trusted_proxies`, parsed. */
const NETWORKS = new WeakMap<readonly string[], readonly IpNetwork[]>();

export interface ConnectionObserver {
  /** Called for a sample of the connections that are served. */
  onFirstBytes(socket: Socket, start: Buffer): void;
  onRejectedHeader(socket: Socket, reason: string): void;
}

/** `trusted`: the networks of the trusted proxies. */
export function clientAddress(
  { socket, headers }: IncomingMessage,
  trusted: readonly string[],
): string | undefined {
  const source = SOURCES.get(connectionOf(socket));
  let client = source ?? bytesOf(socket.remoteAddress ?? '');
  if (source ? isTrusted(trusted, source) : isFromProxy(socket, trusted)) {
    const forwarded = [headers['x-forwarded-for'] ?? []].flat().join(',').split(',');
    for (const entry of forwarded.slice(-MAX_HOPS).reverse()) {
      const bytes = bytesOf(entry.trim());
      if (bytes === undefined) break;
      client = bytes;
      if (!isTrusted(trusted, bytes)) break;
    }
  }
  return client && bytesToIp(client);
}

/** The client's address, as far as it is known before a request. */
export function connectionAddress(socket: Socket): string | undefined {
  const connection = connectionOf(socket);
  const bytes = SOURCES.get(connection) ?? bytesOf(connection.remoteAddress ?? '');
  return bytes && bytesToIp(bytes);
}

/** What to record about the sender of a request. */
export function describeSender(message: IncomingMessage, { server }: Config): Sender | undefined {
  if (!server.recordClients) return undefined;
  const agent = message.headers['user-agent']?.replace(/[^ -~]/g, '?');
  return readSender({ from: clientAddress(message, server.trustedProxies), agent });
}

/** The same for a login or a denied request, whose address is always recorded. */
export function describeCaller(message: IncomingMessage, config: Config): Sender {
  const from = clientAddress(message, config.server.trustedProxies) ?? 'a Unix socket';
  return { from, ...describeSender(message, config) };
}

/** The address or network against whose rate limits a client counts. */
export function rateLimitKey(address: string): string {
  if (!address.includes(':')) return address;
  const prefix = ipToBytes(address)!.map((byte, index) => (index * 8 < IPV6_BITS ? byte : 0));
  return networkText({ prefix, bits: IPV6_BITS });
}

/**
 * While `proxy_protocol` is on, a connection from a trusted proxy may start with a PROXY header.
 * Any other header closes its connection, with a warning.
 */
export function acceptProxyProtocol(
  server: Server,
  settings: () => Pick<Config['server'], 'proxyProtocol' | 'trustedProxies'>,
  log: Log,
  observer?: ConnectionObserver,
): void {
  const close = rejectWithWarning(log);
  const reject = (socket: Socket, problem: string, fix: string): void => {
    observer?.onRejectedHeader(socket, `${problem}; ${fix}`);
    close(socket, problem, fix);
  };
  const takeSample = sampler();
  intercept(server, ({ socket, serve, peek }) => {
    const { proxyProtocol, trustedProxies } = settings();
    if (!proxyProtocol && !takeSample()) return serve(socket);
    // A TCP connection that is already reset has no address. HAProxy's health checks end that way.
    if (socket.remoteAddress === undefined && socket.localPort !== undefined) {
      return void socket.destroy();
    }
    const isProxy = isFromProxy(socket, trustedProxies);
    // A header can announce 64 KiB, which is buffered only for a trusted proxy.
    const isEnough = (start: Buffer): boolean =>
      (!isProxy && start.length >= MAX_SIGNATURE_LENGTH) ||
      parseProxyHeader(start) !== 'incomplete';
    peek(isEnough, (start) => {
      const header = parseProxyHeader(start);
      if (header === 'absent') {
        observer?.onFirstBytes(socket, start);
        return serve(socket);
      }
      if (!proxyProtocol) {
        const fix = isProxy
          ? 'set [server] proxy_protocol = true, or stop the load balancer from sending the header'
          : 'if this is your load balancer, add it to [server] trusted_proxies and set proxy_protocol = true';
        return reject(socket, 'unexpected PROXY protocol header', fix);
      }
      if (!isProxy) {
        const fix = 'if this is your load balancer, add it to [server] trusted_proxies';
        return reject(socket, 'PROXY protocol header from an untrusted address', fix);
      }
      if (typeof header === 'string') {
        return reject(socket, 'invalid PROXY protocol header', 'send version 1 or 2');
      }
      if (header.source) SOURCES.set(socket, header.source);
      observer?.onFirstBytes(socket, start.subarray(header.length));
      socket.read(header.length);
      serve(socket);
    });
  });
}

/** Returns a function that is true for the first `SAMPLES_PER_SECOND` calls of each second. */
function sampler(): () => boolean {
  let second = 0;
  let count = 0;
  return () => {
    const now = Math.floor(performance.now() / 1000);
    count = now === second ? count + 1 : 1;
    second = now;
    return count <= SAMPLES_PER_SECOND;
  };
}

/** Node.js has no public way to get from a TLS socket to the connection under it. */
function connectionOf(socket: Socket): Socket {
  return (socket as { _parent?: Socket })._parent ?? socket;
}

function isFromProxy({ remoteAddress, localPort }: Socket, trusted: readonly string[]): boolean {
  // A Unix socket peer is local and has passed the file permissions, so it is trusted.
  if (remoteAddress === undefined) return localPort === undefined;
  return isTrustedProxy(remoteAddress, trusted);
}

export function isTrustedProxy(address: string, trusted: readonly string[]): boolean {
  const bytes = trusted.length === 0 ? undefined : bytesOf(address);
  return bytes !== undefined && isTrusted(trusted, bytes);
}

function isTrusted(trusted: readonly string[], bytes: Uint8Array): boolean {
  const networks = NETWORKS.get(trusted) ?? trusted.flatMap((text) => parseNetwork(text) ?? []);
  NETWORKS.set(trusted, networks);
  return networks.some((network) => covers(network, bytes));
}

/** Allows a zone, and the port or brackets that proxies add. A mapped address counts as IPv4. */
function bytesOf(text: string): Uint8Array | undefined {
  const [, bracketed] = /^\[([^\]]+)\](?::\d+)?$/.exec(text) ?? [];
  const [, plain] = /^(?:::ffff:)?(\d+\.\d+\.\d+\.\d+)(?::\d+)?$/i.exec(bracketed ?? text) ?? [];
  const address = plain ?? (bracketed ?? text).replace(/%.*/, '');
  return ipToBytes(plain ?? mappedIpv4(address) ?? address);
}
