// The formats of text settings. Each entry checks a value and suggests a fix.
// Invariant: a check is a pure function of the text, and never quotes text that may be a secret.
// Never here: constraints between settings.

import { isIP } from 'node:net';
import { NODE_NAME } from '../../../core/gossip/versions/announcements.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { networkText, parseNetwork, withoutHost } from '../../../core/lib/names/ip-network.ts';
import { IDENTIFIER_TYPES, isIdentifierType } from '../../../core/lib/names/name-types.ts';
import { trimEnd } from '../../../core/lib/text.ts';
import {
  parseDatabaseUrl,
  parseHostPort,
  parseListenAddress,
  parseSyslogAddress,
} from '../../../io/address.ts';
import { isTokenUri, parseTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { readDatabaseUrl } from '../../../io/store/database-url.ts';

export interface FormatError {
  readonly message: string;
  readonly fix: string;
}

export type FormatName = keyof typeof FORMATS;

type Check = (text: string) => FormatError | undefined;

const CONTROL_CHARACTER = /\p{Cc}/u;
const MIN_HMAC_KEY_BYTES = 32;
/** Path segments under /acme/ that a CA's id must not shadow. */
const RESERVED_CA_IDS: ReadonlySet<string> = new Set([
  'account',
  'authz',
  'cert',
  'chall',
  'directory',
  'key-change',
  'new-account',
  'new-authz',
  'new-nonce',
  'new-order',
  'order',
  'renewal-info',
  'revoke-cert',
]);

const FORMATS = {
  text: plain(200),
  password: plain(4096),
  path,
  'key-location': keyLocation,
  'operator-name': plain(64),
  'node-name': require_(
    (text) => NODE_NAME.test(text),
    'is not a node name',
    'use up to 63 letters, digits, dots, hyphens and underscores, starting with a letter or digit',
  ),
  'listen-address': listenAddress,
  'base-url': baseUrl,
  'peer-url': peerUrl,
  url: (text: string): FormatError | undefined => httpUrl(text)?.problem,
  'webhook-url': (text: string): FormatError | undefined => urlWithLogin(text).problem,
  'proxy-url': proxyUrl,
  'bearer-token': require_(
    (text) => /^[\x21-\x7e]{1,4096}$/.test(text),
    'is not a bearer token',
    'use only the token, without "Bearer" or spaces',
  ),
  'smtp-url': require_(
    (text) =>
      /^smtps?:\/\/[\x21-\x7e]+$/.test(text) && URL.canParse(text) && new URL(text).host !== '',
    'is not an SMTP URL',
    'use "smtps://user:password@host" or "smtp://host:25", with %40 for an @ in the password',
  ),
  // Stricter than RFC 5321, so that an address cannot inject anything into a header.
  'mail-address': require_(
    (text) =>
      text.length <= 254 && /^[A-Za-z0-9.!#$%&'*+/=?^_`{|}~-]{1,64}@[A-Za-z0-9.-]+$/.test(text),
    'is not an email address',
    'use a plain address such as "ops@example.com", without a display name',
  ),
  'database-url': databaseUrl,
  'resolver-address': require_(
    (text) => isIP(parseHostPort(text)?.host ?? '') !== 0,
    'is not a DNS server address',
    'use an IP address and a port, such as "127.0.0.1:53" or "[::1]:53"',
  ),
  'syslog-address': require_(
    (text) => parseSyslogAddress(text) !== undefined,
    'is not a syslog address',
    'use "tls://host:6514", "tcp://host:601", "udp://host:514", or "unix:/dev/log" for this host',
  ),
  domain: require_(
    (text) =>
      text.length <= 253 &&
      /^(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(
        text,
      ),
    'is not a domain name',
    'use a lower-case name such as "ca.example.com"',
  ),
  network,
  'name-or-network': nameOrNetwork,
  'ca-id': require_(
    (text) => /^[a-z0-9_-]{1,64}$/.test(text) && !RESERVED_CA_IDS.has(text),
    'is not a valid CA ID',
    'use 1 to 64 characters from a-z, 0-9, "_" and "-", and avoid ACME path segments such ' +
      'as "new-order"',
  ),
  'profile-name': require_(
    (text) => /^[A-Za-z0-9_.-]{1,64}$/.test(text),
    'is not a valid name',
    'use 1 to 64 letters, digits, "_", "." or "-"',
  ),
  country: require_(
    (text) => /^[A-Z]{2}$/.test(text),
    'is not a country code',
    'use a two-letter ISO 3166 code in capitals, such as "DE"',
  ),
  oid: require_(
    (text) => text.length <= 128 && /^(?:0|[1-9][0-9]*)(?:\.(?:0|[1-9][0-9]*))+$/.test(text),
    'is not an object identifier',
    'use two or more numbers separated by dots, such as "32473.1"',
  ),
  'key-identifier': require_(
    (text) => /^[\x21-\x7e]{1,255}$/.test(text),
    'is not a valid key ID',
    'use 1 to 255 printable ASCII characters, without spaces',
  ),
  'hmac-key': require_(
    isHmacKey,
    'is not an HMAC key: expected at least 32 bytes in unpadded base64url (RFC 7518 §3.2)',
    "generate one with: openssl rand -base64 32 | tr '+/' '-_' | tr -d '='",
  ),
  eku: require_(
    (text) =>
      /^(?:server_auth|client_auth|code_signing|email_protection|time_stamping)$/.test(text) ||
      (text.length <= 250 && /^[0-2](?:\.(?:0|[1-9][0-9]*)){2,20}$/.test(text)),
    'is not an extended key usage',
    'use server_auth, client_auth, code_signing, email_protection, time_stamping or an OID',
  ),
  'identifier-pattern': require_(
    isIdentifierPattern,
    'is not an identifier pattern',
    `use a type (${IDENTIFIER_TYPES.join(', ')}), a colon and a regular expression, such as "dns:.*\\\\.example\\\\.com"`,
  ),
} satisfies Record<string, Check>;

/** Undefined when `text` has the format. */
export function checkFormat(format: FormatName, text: string): FormatError | undefined {
  return FORMATS[format](text);
}

function require_(holds: (text: string) => boolean, message: string, fix: string): Check {
  return (text) => (holds(text) ? undefined : { message, fix });
}

function plain(maxLength: number): Check {
  return (text) => {
    if (text === '') return { message: 'is empty', fix: 'set a value, or remove the line' };
    if (text.length > maxLength) {
      return { message: 'is too long', fix: `use at most ${maxLength} characters` };
    }
    if (!CONTROL_CHARACTER.test(text)) return undefined;
    return { message: 'contains a control character', fix: 'remove it' };
  };
}

function keyLocation(text: string): FormatError | undefined {
  if (!isTokenUri(text)) return path(text);
  const uri = parseTokenUri(text);
  return plain(4096)(text) ?? ('message' in uri ? uri : undefined);
}

function path(text: string): FormatError | undefined {
  return plain(4096)(text) ?? spelling(text);
}

/**
 * Rejects paths that are invalid or surely unintended: "~" would create a directory of that name.
 * `before` is the text that precedes the path in the setting.
 */
function spelling(text: string, before: string = ''): FormatError | undefined {
  if (isTokenUri(text)) {
    return {
      message: 'is a PKCS#11 URI, which only the keys of a [[ca]] support',
      fix: 'use a file',
    };
  }
  if (/^file:/i.test(text)) {
    const plainPath = text.replace(/^file:(?:\/\/(?:localhost)?(?=\/))?/i, '');
    return { message: 'is a URL, not a path', fix: `use "${before}${plainPath}"` };
  }
  if (/^~|(?:^|\/)\$[A-Za-z_]|\$\{/.test(text)) {
    const fix = 'use an absolute path';
    return { message: 'contains "~" or a variable, which Akamu does not expand', fix };
  }
  if (text.trim() === text) return undefined;
  return { message: 'starts or ends with whitespace', fix: `use "${before}${text.trim()}"` };
}

function httpUrl(text: string): { url?: URL; problem?: FormatError } {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && /^https?:$/.test(url.protocol) && !/[\s\p{Cc}]/u.test(text)) {
    if (url.username === '' && url.password === '') return { url };
    const fix = 'remove the user name and password';
    return { problem: { message: 'contains credentials', fix } };
  }
  return { problem: { message: 'is not a URL', fix: 'use "https://host" or "http://host"' } };
}

/** Like `httpUrl`, but allows a user name and password. */
function urlWithLogin(text: string): ReturnType<typeof httpUrl> {
  const [, scheme, login = '', rest = ''] = /^(\w+:\/\/)([^/?#\s]*)@(.*)$/s.exec(text) ?? [];
  if (scheme === undefined) return httpUrl(text);
  // A second "@" means that the password ended the authority early, and would be shown as the host.
  const isWellFormed = URL.canParse(text) && !rest.includes('@') && isPercentEncoded(login);
  if (isWellFormed) return httpUrl(scheme + rest);
  const fix = 'percent-encode them, such as %40 for @, %2F for / and %25 for %';
  return { problem: { message: 'has credentials with special characters', fix } };
}

function proxyUrl(text: string): FormatError | undefined {
  const { url, problem } = urlWithLogin(text);
  if (url?.protocol === 'http:' && url.href === `${url.origin}/`) return undefined;
  if (url === undefined && text.startsWith('http://')) return problem;
  const fix = 'use "http://host:3128" or "http://user:password@host:3128"';
  return { message: 'is not the URL of an HTTP proxy', fix };
}

function isPercentEncoded(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}

function listenAddress(text: string): FormatError | undefined {
  const address = parseListenAddress(text);
  if (address?.kind === 'unix') return spelling(address.path, 'unix:');
  const fix = 'use "host:port", "[IPv6]:port" or "unix:/path"';
  return address === undefined ? { message: 'is not a valid listen address', fix } : undefined;
}

function databaseUrl(text: string): FormatError | undefined {
  const target = parseDatabaseUrl(text);
  if (target?.kind === 'sqlite') return spelling(target.path, 'sqlite://');
  if (target?.kind === 'memory') return undefined;
  if (target !== undefined) {
    const files = [target.caFile, target.certFile, target.keyFile];
    const problem = files.map((file = '') => spelling(file)).find((each) => each !== undefined);
    return problem && { ...problem, message: `refers to a file whose path ${problem.message}` };
  }
  const server = /^(?:postgres|postgresql|mariadb|mysql):/.test(text) && readDatabaseUrl(text);
  if (server && 'fault' in server) return { message: server.fault, fix: server.fix };
  return {
    message: 'is not a database URL',
    fix: 'use "sqlite://relative/path", "sqlite:///absolute/path", "postgres://…" or "mariadb://…"',
  };
}

/** Clients compare URLs as strings (RFC 8555 §6.4), so the base URL must be canonical. */
function baseUrl(text: string): FormatError | undefined {
  const { url, problem } = httpUrl(text);
  if (url === undefined) return problem;
  if (text.endsWith('/')) {
    return { message: 'ends with a slash', fix: `use "${trimEnd(text, '/')}"` };
  }
  if (url.search !== '' || url.hash !== '' || /[?#]$/.test(text)) {
    return {
      message: 'has a query or a fragment',
      fix: 'keep only the scheme, host, port and path',
    };
  }
  const canonical = url.href.replace(/\/$/, '');
  if (canonical === text) return undefined;
  return { message: 'is not in canonical form', fix: `use "${canonical}"` };
}

function peerUrl(text: string): FormatError | undefined {
  const { url, problem } = httpUrl(text);
  if (url === undefined) return problem;
  if (url.href === `${url.origin}/` && url.origin === text) return undefined;
  return { message: 'is not the base URL of a peer', fix: `use "${url.origin}"` };
}

/** If host bits are set, only the operator knows whether the address or the prefix is wrong. */
function network(text: string): FormatError | undefined {
  const read = parseNetwork(text);
  if (read === undefined) {
    const fix = 'use an address or a network such as "10.0.0.0/8" or "fd00::/8"';
    return { message: 'is not a network', fix };
  }
  const plain = withoutHost(read);
  if (equalBytes(plain.prefix, read.prefix)) return undefined;
  const [address] = text.split('/');
  return {
    message: `is not a network: it has host bits set after the /${read.bits} prefix`,
    fix: `use "${networkText(plain)}", or "${address}" for that single address`,
  };
}

function nameOrNetwork(text: string): FormatError | undefined {
  if (parseNetwork(text) !== undefined) return network(text);
  const base = text.replace(/^\*\./, '');
  if (FORMATS.domain(base) === undefined && !/^[\d.]+$/.test(base)) return undefined;
  const fix = 'use a lower-case name such as "example.com", or a network such as "10.0.0.0/8"';
  return { message: 'is neither a domain name nor a network', fix };
}

function isHmacKey(text: string): boolean {
  if (!/^[A-Za-z0-9_-]+$/.test(text)) return false;
  const bytes = Buffer.from(text, 'base64url');
  return bytes.length >= MIN_HMAC_KEY_BYTES && bytes.toString('base64url') === text;
}

function isIdentifierPattern(text: string): boolean {
  const [, type, pattern] = /^([a-z-]+):(.{1,200})$/.exec(text) ?? [];
  if (!isIdentifierType(type)) return false;
  try {
    return new RegExp(`^(?:${pattern})$`, 'u') instanceof RegExp;
  } catch {
    return false;
  }
}
