// URIs as names in certificates (RFC 5280 §4.2.1.6, RFC 3986), including SPIFFE IDs.
// Invariant: a URI that matches a profile's pattern means what it seems to. It has no user name in
// front of its host, and no dot segments that lead out of its path.

import { readDnsName } from './host.ts';
import { type IdentifierReading, MAX_IDENTITY_LENGTH, rejectedName } from './identifier-type.ts';

const CHARACTERS = /^(?:[\w.~!$&'()*+,;=:/?#[\]@-]|%[0-9a-f]{2})+$/i;
/** The scheme, the authority if there is one, and the rest. */
const PARTS = /^([a-z][a-z0-9+.-]*):(?:\/\/([^/?#]*))?/i;
const AUTHORITY = /^(?:[\w.-]+|\[[0-9a-f:.]+\])(?::\d{1,5})?$/i;
const DOT_SEGMENT = /(?:\/|%2f)(?:\.|%2e){1,2}(?:$|[/?#;]|%2f)/i;
/** The SPIFFE ID standard, §2. The ID of a workload must have a path (X509-SVID §3.1). */
const SPIFFE_ID = /^spiffe:\/\/[a-z0-9._-]+(?:\/[\w.-]+)+$/;

/** Parses an absolute URI. Its scheme and host are lower-cased. */
export function readUri(text: string): IdentifierReading {
  if (text.length > MAX_IDENTITY_LENGTH) {
    return rejectedName(text, `is longer than ${MAX_IDENTITY_LENGTH} characters`);
  }
  const [start, , authority] = PARTS.exec(text) ?? [];
  if (start === undefined || (authority === undefined && start === text)) {
    return rejectedName(text, 'is not a URI, such as spiffe://example.com/web');
  }
  if (!CHARACTERS.test(text)) {
    return rejectedName(text, 'has a character that a URI must percent-encode');
  }
  if (authority !== undefined && !AUTHORITY.test(authority)) {
    return rejectedName(text, 'must have a host after the //, and no user name');
  }
  if (DOT_SEGMENT.test(text)) return rejectedName(text, 'has . or .. in its path');
  const value = start.toLowerCase() + text.slice(start.length);
  if (isSpiffeId(value) && !SPIFFE_ID.test(value)) {
    const form = 'spiffe://DOMAIN/PATH, with letters, digits, dots, hyphens and underscores';
    return rejectedName(text, `is not a SPIFFE ID (use ${form})`);
  }
  return { ok: true, value: { type: 'uri', value } };
}

export function isSpiffeId(uri: string): boolean {
  return uri.startsWith('spiffe:');
}

/** The host of a canonical URI, if that is a DNS name. */
export function hostOfUri(uri: string): string | undefined {
  const host = PARTS.exec(uri)?.[2]?.replace(/:\d{1,5}$/, '');
  return host !== undefined && readDnsName(host).ok ? host : undefined;
}
