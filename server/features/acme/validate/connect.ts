// Opens TCP and TLS connections to the host being validated, directly or through a proxy.
// Invariant: connects to an address that the policy has just approved, never to a name.
// Never here: chain verification, which no challenge of RFC 8555 or RFC 8737 relies on.

import * as net from 'node:net';
import * as tls from 'node:tls';
import { errorCode } from '../../../../core/lib/errors.ts';
import { canonicalIp } from '../../../../core/lib/names/ip-address.ts';
import { formatDuration } from '../../../../core/lib/time.ts';
import { withoutOpenSslPrefix } from '../../../../io/connection-error.ts';
import type { Resolver } from '../../../../io/dns/resolver.ts';
import type { AddressRefusal } from '../../../../io/http/address-policy.ts';
import { type HttpProxy, openTunnel, ProxyError, proxyFor } from '../../../../io/http/proxy.ts';
import type { Attempt } from './attempt.ts';
import {
  addressLookupFailed,
  failed,
  type ProbeFailure,
  quoted,
  reasonOf,
  refused,
} from './failure.ts';
import type { ValidationLimits } from './limits.ts';

/** The dependencies that all probes share. */
export interface ProbeTools {
  readonly resolver: Resolver;
  /** The address policy: why an address must not be connected to. */
  readonly refusalOf: (address: string) => AddressRefusal | undefined;
  readonly limits: ValidationLimits;
  readonly proxy?: HttpProxy | undefined;
}

export interface Connection<S extends net.Socket = net.Socket> {
  readonly socket: S;
  /** `address:port`, for messages. */
  readonly peer: string;
}

export interface TlsOptions {
  /** The SNI name; absent for an IP address (RFC 6066 §3). */
  readonly serverName?: string;
  /** The only ALPN protocol offered. */
  readonly protocol: string;
}

/** Creates the socket for an address, or over an open tunnel to it. */
interface Opener<S> {
  readonly direct: (address: string) => S;
  readonly over: (tunnel: net.Socket) => S;
}

/**
 * Connects to the first address of `host` (a DNS name or an IP address) that answers, IPv6 first.
 * Rejects with a ProbeFailure: `dns`, `connection`, or `rejectedIdentifier` for an address itself.
 */
export function connectTo(
  tools: ProbeTools,
  attempt: Attempt,
  host: string,
  port: number,
): Promise<Connection> {
  return firstReachable(tools, attempt, host, port, {
    direct: (address) => net.connect({ host: address, port, autoSelectFamily: false }),
    over: (tunnel) => tunnel,
  });
}

/** Like `connectTo`, but also completes a TLS handshake. May also reject with problem `tls`. */
export async function connectWithTls(
  tools: ProbeTools,
  attempt: Attempt,
  host: string,
  port: number,
  { serverName, protocol }: TlsOptions,
): Promise<Connection<tls.TLSSocket>> {
  // One socket from the start: Node.js can crash when a TLS socket is laid over a TCP socket and
  // the lower one is destroyed first.
  const options: tls.ConnectionOptions & { readonly autoSelectFamily: boolean } = {
    port,
    autoSelectFamily: false,
    secureContext: withoutTrust(),
    ALPNProtocols: [protocol],
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
    ...(serverName === undefined ? {} : { servername: serverName }),
  };
  const connection = await firstReachable(tools, attempt, host, port, {
    direct: (address) => tls.connect({ ...options, host: address }),
    over: (socket) => tls.connect({ ...options, socket }),
  });
  attempt.begin('tls', `waiting for the TLS handshake with ${connection.peer}`);
  await handshake(connection);
  return connection;
}

/** `host:port`, with brackets around an IPv6 address (RFC 3986 §3.2.2). */
export function authority(host: string, port?: number): string {
  const bracketed = host.includes(':') ? `[${host}]` : host;
  return port === undefined ? bracketed : `${bracketed}:${port}`;
}

async function firstReachable<S extends net.Socket>(
  tools: ProbeTools,
  attempt: Attempt,
  host: string,
  port: number,
  open: Opener<S>,
): Promise<Connection<S>> {
  const addresses = await allowedAddresses(tools, attempt, host);
  const errors: string[] = [];
  for (const address of addresses) {
    const proxy = proxyFor(address, tools.proxy);
    const target = authority(address, port);
    const peer = proxy ? `${target} via proxy` : target;
    attempt.begin('connection', `connecting to ${peer} for ${host}`);
    try {
      if (proxy) return { socket: await tunneled(tools, attempt, proxy, target, open), peer };
      const socket = open.direct(address);
      attempt.own(socket);
      await connected(socket, tools.limits.connectMs);
      return { socket, peer };
    } catch (error) {
      if (error instanceof ProxyError) throw proxyFailure(error);
      errors.push(`${peer}: ${reasonOf(error)}`);
    }
  }
  throw failed('connection', `could not connect to ${host} (${errors.join('; ')})`);
}

async function tunneled<S extends net.Socket>(
  { limits }: ProbeTools,
  attempt: Attempt,
  proxy: HttpProxy,
  target: string,
  open: Opener<S>,
): Promise<S> {
  const tunnel = net.connect({ host: proxy.host, port: proxy.port });
  let upper: S | undefined;
  // Destroys only the upper socket, which closes the tunnel too. The reverse can crash Node.js.
  attempt.own({ destroy: () => (upper ?? tunnel).destroy() });
  await connected(tunnel, limits.connectMs).catch((error: unknown) => {
    throw new ProxyError(`is unreachable (${errorCode(error) ?? reasonOf(error)})`);
  });
  await openTunnel(tunnel, proxy, target, limits);
  if (tunnel.destroyed) throw new Error('the proxy closed the connection');
  upper = open.over(tunnel);
  // An error after the attempt ended must find a listener.
  return upper.on('error', () => {});
}

/** A failure that the client cannot fix. It omits the proxy's address, which is internal. */
function proxyFailure({ message }: ProxyError): ProbeFailure {
  const detail = `the CA's proxy ${message}; its operator must check validation_proxy`;
  return failed('serverInternal', detail);
}

async function allowedAddresses(
  { resolver, refusalOf, limits }: ProbeTools,
  attempt: Attempt,
  host: string,
): Promise<readonly string[]> {
  const literal = canonicalIp(host);
  if (literal !== undefined) {
    const refusal = refusalOf(literal);
    if (refusal === undefined) return [literal];
    throw refused(
      'rejectedIdentifier',
      `${host} is not allowed for validation: ${described(refusal)}`,
    );
  }
  attempt.begin('dns', `looking up A and AAAA for ${host}`);
  const addresses = await resolver
    .addresses(host)
    .catch((error) => addressLookupFailed(host, error));
  const allowed: string[] = [];
  const refusals: string[] = [];
  for (const address of addresses) {
    const refusal = refusalOf(address);
    if (refusal === undefined) allowed.push(address);
    else refusals.push(`${address} (${described(refusal)})`);
  }
  if (allowed.length > 0) return familiesInTurn(allowed).slice(0, limits.addressesPerHost);
  throw refused(
    'rejectedIdentifier',
    `${host} has no address that is allowed for validation: ${refusals.join(', ')}`,
  );
}

/** Mentions the setting only if it could allow the address. */
function described({ label, optional }: AddressRefusal): string {
  return optional ? `${label}; the CA's operator can allow it in validation_networks` : label;
}

/** Alternates IPv6 and IPv4, so that a broken family costs only one connection timeout. */
function familiesInTurn(addresses: readonly string[]): readonly string[] {
  const ipv6 = addresses.filter((address) => address.includes(':'));
  const ipv4 = addresses.filter((address) => !address.includes(':'));
  const turns = ipv6.flatMap((address, at) => [address, ...ipv4.slice(at, at + 1)]);
  return [...turns, ...ipv4.slice(ipv6.length)];
}

function connected(socket: net.Socket, timeoutMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      socket.destroy(new Error(`timed out after ${formatDuration(timeoutMs)}`));
    }, timeoutMs);
    const onClose = (): void => {
      clearTimeout(timer);
      reject(new Error('connection closed'));
    };
    socket.once('close', onClose);
    socket.once('connect', () => {
      clearTimeout(timer);
      socket.off('close', onClose);
      resolve();
    });
    // Stays for the life of the socket: an error after the attempt ended must find a listener.
    socket.on('error', reject);
  });
}

function handshake({ socket, peer }: Connection<tls.TLSSocket>): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once('secureConnect', resolve);
    socket.once('error', (error) => reject(handshakeFailure(peer, error)));
    socket.once('close', () => reject(handshakeFailure(peer, new Error('connection closed'))));
  });
}

function handshakeFailure(peer: string, error: Error): ProbeFailure {
  const reason = withoutOpenSslPrefix(reasonOf(error));
  return failed('tls', `TLS handshake with ${peer} failed: ${quoted(reason)}`);
}

let context: tls.SecureContext | undefined;

/** One shared context, because building it costs more than a handshake's cryptography. */
function withoutTrust(): tls.SecureContext {
  context ??= tls.createSecureContext({ ca: [], minVersion: 'TLSv1.2' });
  return context;
}
