// Email addresses as certificate identifiers (RFC 8823 §3, RFC 5321 §4.1.2).
// Invariant: the domain is lower-cased. The local part is kept as ordered, because only its mail
// server knows whether it is case-sensitive.

import { readDnsName } from './host.ts';
import { type IdentifierReading, rejectedName } from './identifier-type.ts';

/** RFC 5321 §4.5.3.1: the limits for a local part, and for an address within a path. */
const MAX_MAILBOX = 64;
const MAX_LENGTH = 254;
/** A Dot-string without `*`, which RFC 8823 §3 forbids. */
const MAILBOX = /^[\w!#$%&'+/=?^`{|}~-]+(?:\.[\w!#$%&'+/=?^`{|}~-]+)*$/;

/** Parses an address such as `alice@example.com`. */
export function readMailAddress(text: string): IdentifierReading {
  const at = text.lastIndexOf('@');
  const mailbox = text.slice(0, Math.max(0, at));
  if (text.length > MAX_LENGTH || mailbox.length > MAX_MAILBOX) {
    return rejectedName(
      text,
      `is too long (at most ${MAX_MAILBOX} characters before the @, and ${MAX_LENGTH} in total)`,
    );
  }
  if (/[^ -~]/.test(mailbox)) {
    return rejectedName(text, 'has non-ASCII characters before the @, which is not supported');
  }
  if (!MAILBOX.test(mailbox))
    return rejectedName(text, 'is not a valid email address, such as alice@example.com');
  const domain = readDnsName(text.slice(at + 1));
  if (!domain.ok || domain.value.value.startsWith('*')) {
    return rejectedName(text, 'does not have a valid domain (use Punycode for IDNs)');
  }
  return { ok: true, value: { type: 'email', value: `${mailbox}@${domain.value.value}` } };
}

export function domainOf(address: string): string {
  return address.slice(address.lastIndexOf('@') + 1);
}

/** The mailbox that most servers deliver an address to: lower case, without a `+` suffix. */
export function mailboxOf(address: string): string {
  return address.toLowerCase().replace(/^([^+]*)\+.*@/, '$1@');
}

/** Compares addresses case-insensitively, as nearly all mail servers do. */
export function isSameAddress(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase();
}
