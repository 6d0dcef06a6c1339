// The target of an http-01 request, and the redirects that it may follow (RFC 8555 §8.3).
// Invariant: only http and https on the two configured ports are reached, whatever Location says.
// Never here: connections. Addresses are checked at connection time.

import { readDnsName } from '../../../../core/lib/names/identifier.ts';
import { canonicalIp } from '../../../../core/lib/names/ip-address.ts';
import { authority } from './connect.ts';
import { failed, type ProbeFailure, quoted } from './failure.ts';

export type HttpScheme = 'http' | 'https';
export type HttpPorts = Readonly<Record<HttpScheme, number>>;

export interface HttpTarget {
  readonly scheme: HttpScheme;
  /** A DNS name or an IP address without brackets. */
  readonly host: string;
  readonly port: number;
  /** Path and query. */
  readonly path: string;
}

const DEFAULT_PORTS: HttpPorts = { http: 80, https: 443 };

/** The first request's target (RFC 8555 §8.3, RFC 8738 §4). */
export function challengeTarget(host: string, token: string, ports: HttpPorts): HttpTarget {
  const path = `/.well-known/acme-challenge/${token}`;
  return { scheme: 'http', host, port: ports.http, path };
}

/** The Host header, which omits the scheme's default port (RFC 9110 §7.2). */
export function hostField({ scheme, host, port }: HttpTarget): string {
  return authority(host, port === DEFAULT_PORTS[scheme] ? undefined : port);
}

export function urlOf(target: HttpTarget): string {
  return `${target.scheme}://${hostField(target)}${target.path}`;
}

/**
 * Resolves the redirect `location` against `from`. A URL without a port gets the configured port
 * for its scheme. `mayBeAddress` allows IP literals, and is set only when validating an IP address.
 * Throws a ProbeFailure if the redirect must not be followed.
 */
export function redirectTarget(
  location: string,
  from: HttpTarget,
  {
    ports,
    mayBeAddress,
    urlCharacters,
  }: { readonly ports: HttpPorts; readonly mayBeAddress: boolean; readonly urlCharacters: number },
): HttpTarget {
  if (location.length > urlCharacters) {
    throw refusal(from, `is longer than ${urlCharacters} characters`);
  }
  const url = URL.canParse(location, urlOf(from)) ? new URL(location, urlOf(from)) : undefined;
  if (url === undefined) throw refusal(from, `is not a URL: ${quoted(location)}`);
  const scheme = url.protocol.slice(0, -1);
  if (scheme !== 'http' && scheme !== 'https') {
    throw refusal(from, `has scheme ${quoted(scheme)}; only http and https are followed`);
  }
  const port = url.port === '' ? ports[scheme] : Number(url.port);
  if (port !== ports[scheme]) {
    throw refusal(
      from,
      `points to port ${port}; ${scheme} redirects must use port ${ports[scheme]}`,
    );
  }
  const host = redirectHost(url.hostname, from, mayBeAddress);
  return { scheme, host, port, path: `${url.pathname}${url.search}` };
}

function redirectHost(hostname: string, from: HttpTarget, mayBeAddress: boolean): string {
  const address = canonicalIp(hostname.replace(/^\[(.*)\]$/, '$1'));
  if (address !== undefined) {
    if (mayBeAddress) return address;
    throw refusal(from, `points to the IP address ${address}; redirects must use a hostname`);
  }
  const name = readDnsName(hostname.replace(/\.$/, ''));
  if (!name.ok || name.value.value.startsWith('*.')) {
    throw refusal(from, `points to ${quoted(hostname)}, which is not a DNS name`);
  }
  return name.value.value;
}

function refusal(from: HttpTarget, why: string): ProbeFailure {
  // Retryable: until an ingress controller learns of a challenge, another handler may redirect it.
  return failed('connection', `the redirect at ${urlOf(from)} ${why}`);
}
