// Parses listen addresses (`host:port`, `unix:/path`) and database URLs. The configuration keeps
// them as text, and the code that opens the socket or file calls these functions.
// Invariant: never throws; returns undefined only for text that the configuration rejects.
// Never here: opening anything, resolving names.

import { isIP } from 'node:net';
import { type DatabaseServer, readDatabaseUrl } from './store/database-url.ts';

export interface TcpAddress {
  readonly kind: 'tcp';
  /** A name or an IP literal, without brackets. */
  readonly host: string;
  /** 0 lets the system choose. */
  readonly port: number;
}
export type ListenAddress = TcpAddress | { readonly kind: 'unix'; readonly path: string };

export type DatabaseTarget =
  | { readonly kind: 'memory' }
  /** A relative path is resolved against the working directory. */
  | { readonly kind: 'sqlite'; readonly path: string }
  | DatabaseServer;

/** `127.0.0.1:8443`, `[::1]:8443`, `acme.internal:443`, `unix:/run/akamu.sock`, `/run/akamu.sock`. */
export function parseListenAddress(text: string): ListenAddress | undefined {
  const path = text.startsWith('unix:') ? text.slice(5) : text;
  if (path.startsWith('/')) return path.includes('\0') ? undefined : { kind: 'unix', path };
  return parseHostPort(text);
}

export function parseHostPort(text: string): TcpAddress | undefined {
  const match = /^(?:\[([0-9A-Fa-f:.]+)\]|([A-Za-z0-9._-]+)):([0-9]{1,5})$/.exec(text);
  if (match === null) return undefined;
  const [, bracketed, plain, digits] = match;
  const port = Number(digits);
  if (port > 65535) return undefined;
  if (bracketed !== undefined && isIP(bracketed) !== 6) return undefined;
  return { kind: 'tcp', host: bracketed ?? plain ?? '', port };
}

/** A syslog server's address and transport. */
export type SyslogAddress =
  | { readonly transport: 'udp' | 'tcp' | 'tls'; readonly host: string; readonly port: number }
  | { readonly transport: 'unix'; readonly path: string };

/** `tls://logs.example.com:6514`, `tcp://[::1]:601`, `udp://10.0.0.7:514`, `unix:/dev/log`. */
export function parseSyslogAddress(text: string): SyslogAddress | undefined {
  const [, way, rest = ''] = /^(udp|tcp|tls):\/\/(.+)$/.exec(text) ?? [];
  if (way === undefined) {
    const address = text.startsWith('unix:') ? parseListenAddress(text) : undefined;
    return address?.kind === 'unix' ? { transport: 'unix', path: address.path } : undefined;
  }
  const { host, port = 0 } = parseHostPort(rest) ?? {};
  return host === undefined || port === 0 ? undefined : { transport: way as 'tls', host, port };
}

/** `sqlite://data/akamu.db` is relative, `sqlite:///var/lib/akamu.db` absolute. */
export function parseDatabaseUrl(text: string): DatabaseTarget | undefined {
  if (text === 'sqlite::memory:') return { kind: 'memory' };
  if (text.startsWith('sqlite://')) {
    const path = text.slice('sqlite://'.length);
    return path === '' || /[?#\0]/.test(path) ? undefined : { kind: 'sqlite', path };
  }
  const server = readDatabaseUrl(text);
  return 'fault' in server ? undefined : server;
}

/** The database to connect to. The `password` setting overrides a password in the URL. */
export function databaseTarget(config: {
  readonly url: string;
  readonly password?: string | undefined;
  readonly rereadPassword?: DatabaseServer['rereadPassword'];
}): DatabaseTarget | undefined {
  const { url, password, rereadPassword } = config;
  const target = parseDatabaseUrl(url);
  if (!isServer(target)) return target;
  return {
    ...target,
    ...(password !== undefined && { password }),
    ...(rereadPassword && { rereadPassword }),
  };
}

export function isServer(target: DatabaseTarget | undefined): target is DatabaseServer {
  return target?.kind === 'postgres' || target?.kind === 'mariadb';
}

/** Whether two listeners would bind the same address. */
export function collide(left: ListenAddress, right: ListenAddress): boolean {
  if (left.kind === 'unix' || right.kind === 'unix') {
    return left.kind === 'unix' && right.kind === 'unix' && left.path === right.path;
  }
  if (left.port !== right.port || left.port === 0) return false;
  return left.host === right.host || isWildcard(left.host) || isWildcard(right.host);
}

/** The HTTP URL of a TCP listener. `hostname` replaces a wildcard address. */
export function urlOf({ host, port }: TcpAddress, hostname: string): string {
  const name = isWildcard(host) ? hostname : host;
  return new URL(`http://${name.includes(':') ? `[${name}]` : name}:${port}`).origin;
}

/** `host:port`, with brackets around an IPv6 address. */
export function listenText(host: string, port: number | string): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

/** Whether the host is reachable only from this machine. */
export function isLoopback(host: string): boolean {
  return /^(?:127\.\d+\.\d+\.\d+|::1|localhost|.+\.localhost)$/.test(host);
}
