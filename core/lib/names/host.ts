// The names of hosts: DNS names (RFC 8555 §7.1.4, wildcards §7.1.3) and IP addresses (RFC 8738).
// Invariant: a DNS name is in lower-case A-labels, and an address is in the form of RFC 5952.

import { type IdentifierReading, rejectedName } from './identifier-type.ts';
import { canonicalIp } from './ip-address.ts';

/** Tested before lower-casing, which would turn the Kelvin sign (U+212A) into an ASCII k. */
const LABEL = /^(?!-)[a-z0-9_-]{1,63}(?<!-)$/i;
const MAX_NAME_LENGTH = 253;

/** Reads a DNS name or wildcard in any letter case. */
export function readDnsName(text: string): IdentifierReading {
  const base = text.startsWith('*.') ? text.slice(2) : text;
  if (text.length > MAX_NAME_LENGTH) return rejectedName(text, 'is longer than 253 characters');
  if (text === '' || text.endsWith('.')) return rejectedName(text, 'is empty or ends with a dot');
  if (canonicalIp(base) !== undefined) return rejectedName(text, 'is an IP address; use type ip');
  const labels = base.split('.');
  if (!labels.every((label) => LABEL.test(label))) {
    return rejectedName(
      text,
      'is not a valid DNS name (use letters, digits and hyphens, and Punycode for IDNs)',
    );
  }
  if (/^[0-9]+$/.test(labels.at(-1)!)) return rejectedName(text, 'ends in a numeric label');
  return { ok: true, value: { type: 'dns', value: text.toLowerCase() } };
}

/** Reads an IPv4 or IPv6 address in any textual form. */
export function readIpAddress(text: string): IdentifierReading {
  const value = canonicalIp(text);
  if (value === undefined) return rejectedName(text, 'is not an IP address');
  return { ok: true, value: { type: 'ip', value } };
}
