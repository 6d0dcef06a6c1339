// Parses a database server URL, such as `postgres://user:pass@host:port/db?sslmode=verify-full` or
// `mariadb://…?ssl-mode=VERIFY_IDENTITY`. Any part may be percent-encoded.
// Invariant: an unknown parameter is rejected, never ignored, because it may have been meant to
// require TLS. Without a mode, a server on another host is verified, with its name.

import { orUndefined } from '../../core/lib/errors.ts';
import { canonicalIp, mappedIpv4 } from '../../core/lib/names/ip-address.ts';

export type TlsMode = 'disable' | 'prefer' | 'require' | 'verify-ca' | 'verify-full';

export interface DatabaseServer {
  readonly kind: 'postgres' | 'mariadb';
  /** A name, an IP literal without brackets, or a path: PostgreSQL's directory, MariaDB's socket. */
  readonly host: string;
  readonly port: number;
  readonly user?: string;
  readonly password?: string;
  /** Called for each new connection. If it returns a password, that overrides `password`. */
  readonly rereadPassword?: () => string | undefined;
  readonly database: string;
  readonly tlsMode: TlsMode;
  /** PEM files: the trusted CAs (or `SYSTEM_ROOTS`), and the client's certificate and key. */
  readonly caFile?: string;
  readonly certFile?: string;
  readonly keyFile?: string;
  /** PostgreSQL: command-line options for the session, such as `-c search_path=akamu`. */
  readonly options?: string;
}

/** Why a URL is invalid, phrased as the end of a sentence, and how to fix it. */
export interface UrlError {
  readonly fault: string;
  readonly fix: string;
}

type Part = 'tlsMode' | 'caFile' | 'certFile' | 'keyFile' | 'options' | 'socket';

interface Scheme {
  readonly kind: DatabaseServer['kind'];
  readonly port: number;
  readonly parameters: { readonly [name: string]: Part };
  readonly tlsModes: { readonly [word: string]: TlsMode };
}

const POSTGRES: Scheme = {
  kind: 'postgres',
  port: 5432,
  parameters: {
    sslmode: 'tlsMode',
    sslrootcert: 'caFile',
    sslcert: 'certFile',
    sslkey: 'keyFile',
    options: 'options',
    host: 'socket',
  },
  tlsModes: {
    disable: 'disable',
    prefer: 'prefer',
    require: 'require',
    'verify-ca': 'verify-ca',
    'verify-full': 'verify-full',
  },
};

const MARIADB: Scheme = {
  kind: 'mariadb',
  port: 3306,
  parameters: {
    'ssl-mode': 'tlsMode',
    'ssl-ca': 'caFile',
    'ssl-cert': 'certFile',
    'ssl-key': 'keyFile',
    socket: 'socket',
  },
  tlsModes: {
    DISABLED: 'disable',
    PREFERRED: 'prefer',
    REQUIRED: 'require',
    VERIFY_CA: 'verify-ca',
    VERIFY_IDENTITY: 'verify-full',
  },
};

const SCHEMES: ReadonlyMap<string, Scheme> = new Map([
  ['postgres:', POSTGRES],
  ['postgresql:', POSTGRES],
  ['mariadb:', MARIADB],
  ['mysql:', MARIADB],
]);

/** As in libpq, this value in place of a file name selects the system trust store. */
export const SYSTEM_ROOTS = 'system';

const BROKEN_CODE = urlError('has an invalid percent-encoding', 'encode "%" as "%25"');

/** Returns the URL's parts, or the reason why it is invalid. */
export function readDatabaseUrl(text: string): DatabaseServer | UrlError {
  if (!URL.canParse(text)) return urlError('is not a URL', 'use "postgres://user:pass@host/db"');
  const url = new URL(text);
  const scheme = SCHEMES.get(url.protocol);
  if (scheme === undefined) return urlError('has an unsupported scheme', 'use "postgres://…"');
  // The start of such a password would be mistaken for the host and the database, and be logged.
  if (url.hash.includes('@')) return urlError('has a "#" in its password', 'encode "#" as "%23"');
  const parts = [url.username, url.password, url.hostname, url.pathname.slice(1)].map(decode);
  if (parts.includes(undefined)) return BROKEN_CODE;
  const [user = '', password = '', hostname = '', database = ''] = parts;
  const given = parametersOf(url, scheme);
  if ('fault' in given) return given;
  const { socket, ...parameters } = given;
  if (database === '' || /[/\0]/.test(database)) {
    return urlError('has no database name', 'append "/" and the database name');
  }
  const host = socket ?? hostname.replace(/^\[(.*)\]$/, '$1');
  if (host === '') return urlError('has no host', `use "${scheme.kind}://user@host/db"`);
  return {
    kind: scheme.kind,
    host,
    port: url.port === '' ? scheme.port : Number(url.port),
    ...(user !== '' && { user }),
    ...(password !== '' && { password }),
    database,
    tlsMode: isOnThisHost(host) ? 'prefer' : 'verify-full',
    ...parameters,
  };
}

/** Whether the settings rule out a cleartext connection to another host. */
export function enforcesTls({ host, tlsMode }: DatabaseServer): boolean {
  return isSocket(host) || (tlsMode !== 'disable' && tlsMode !== 'prefer');
}

/** Whether the host is a Unix socket: that never leaves the machine, and needs no TLS. */
export function isSocket(host: string): boolean {
  return host.startsWith('/');
}

/** Stricter than `isLoopback`, because DNS may answer for `db.localhost` and for `127.0.0.256`. */
function isOnThisHost(host: string): boolean {
  if (isSocket(host) || host.toLowerCase() === 'localhost') return true;
  const address = mappedIpv4(host) ?? canonicalIp(host) ?? '';
  return address === '::1' || address.startsWith('127.');
}

/** The server's name in logs and errors, without the password. */
export function labelOf({ kind, user, host, port, database }: DatabaseServer): string {
  // An unescaped "/" in the password makes the rest of it look like the name of the database.
  if (database.includes('@')) return `${kind}://[redacted]`;
  const userInfo = user === undefined ? '' : `${user}@`;
  const where = isSocket(host) ? host : `${host.includes(':') ? `[${host}]` : host}:${port}`;
  return `${kind}://${userInfo}${where}/${database}`;
}

type Parameters = { -readonly [P in Exclude<Part, 'tlsMode'>]?: string } & { tlsMode?: TlsMode };

function parametersOf(url: URL, scheme: Scheme): Parameters | UrlError {
  const found: Parameters = {};
  for (const [name, value] of searchOf(url)) {
    if (name === undefined || value === undefined) return BROKEN_CODE;
    const part = Object.hasOwn(scheme.parameters, name) ? scheme.parameters[name] : undefined;
    if (part === undefined) {
      const known = Object.keys(scheme.parameters).join(', ');
      return urlError('has an unknown parameter', `supported parameters: ${known}`);
    }
    if (part === 'tlsMode') {
      const mode = Object.hasOwn(scheme.tlsModes, value) ? scheme.tlsModes[value] : undefined;
      const words = Object.keys(scheme.tlsModes).join(', ');
      if (mode === undefined) return urlError(`has an unknown ${name}`, `use one of ${words}`);
      found.tlsMode = mode;
    } else if (value === '' || value.includes('\0') || (part === 'socket' && !isSocket(value))) {
      return urlError(`has an invalid ${name} parameter`, 'use an absolute path');
    } else found[part] = value;
  }
  if ((found.certFile === undefined) !== (found.keyFile === undefined)) {
    return urlError(
      'has a client certificate without a key, or a key without a certificate',
      'set both or neither',
    );
  }
  return trustOf(found, scheme);
}

/** A mode that verifies the issuer but not the host name is meaningless without a private CA. */
function trustOf(found: Parameters, { kind, parameters }: Scheme): Parameters | UrlError {
  const nameOf = (part: Part): string =>
    Object.keys(parameters).find((name) => parameters[name] === part) ?? part;
  if (found.tlsMode === 'verify-ca' && found.caFile === undefined) {
    const fix = `specify the server's CA: ${nameOf('caFile')}=/path/ca.pem`;
    return urlError('would trust any certificate from any public CA', fix);
  }
  if (kind !== 'postgres' || found.caFile !== SYSTEM_ROOTS) return found;
  if ((found.tlsMode ?? 'verify-full') === 'verify-full')
    return { ...found, tlsMode: 'verify-full' };
  const fix = 'use sslmode=verify-full, or omit sslmode';
  return urlError("uses the system trust store without verifying the server's hostname", fix);
}

/** Decoded names and values. As in libpq, and unlike in web forms, "+" is not a space. */
function searchOf({ search }: URL): (string | undefined)[][] {
  const pairs = search.slice(1).split('&');
  return pairs
    .filter((pair) => pair !== '')
    .map((pair) => {
      const at = pair.indexOf('=');
      return at < 0 ? [decode(pair), ''] : [decode(pair.slice(0, at)), decode(pair.slice(at + 1))];
    });
}

/** Undefined when the percent-encoding is broken. */
function decode(text: string): string | undefined {
  return orUndefined(() => decodeURIComponent(text));
}

function urlError(why: string, fix: string): UrlError {
  return { fault: why, fix };
}
