// Mail addresses as names of certificates (RFC 8823 §3, RFC 5321 §4.1.2): a mailbox at a domain.
// Invariant: the domain is in lower case, the mailbox as it was ordered, since only its own server knows
// whether case matters there.

import type { IdentifierReading } from './identifier-type.ts';

/** RFC 5321 §4.5.3.1, and what a path leaves to an address. */
const MAX_MAILBOX = 64;
const MAX_LENGTH = 254;
/** Dot-string without `*`, which no such identifier has (RFC 8823 §3). */
const MAILBOX = /^[\w!#$%&'+/=?^`{|}~-]+(?:\.[\w!#$%&'+/=?^`{|}~-]+)*$/;

/** Reads an address such as `alice@example.com`, and its domain by `readDomain`. */
export function readMailAddress(
  text: string,
  readDomain: (text: string) => IdentifierReading,
): IdentifierReading {
  const at = text.lastIndexOf('@');
  const mailbox = text.slice(0, Math.max(0, at));
  if (text.length > MAX_LENGTH || mailbox.length > MAX_MAILBOX) {
    return rejected(
      text,
      `is too long (at most ${MAX_MAILBOX} characters before the @, and ${MAX_LENGTH} in total)`,
    );
  }
  if (/[^ -~]/.test(mailbox)) {
    return rejected(text, 'has non-ASCII characters before the @, which is not supported');
  }
  if (!MAILBOX.test(mailbox))
    return rejected(text, 'is not a valid email address, such as alice@example.com');
  const domain = readDomain(text.slice(at + 1));
  if (!domain.ok || domain.value.value.startsWith('*')) {
    return rejected(text, 'does not have a valid domain (use Punycode for IDNs)');
  }
  return { ok: true, value: { type: 'email', value: `${mailbox}@${domain.value.value}` } };
}

export function domainOf(address: string): string {
  return address.slice(address.lastIndexOf('@') + 1);
}

/** Where mail for an address ends up, as most servers have it: without what stands behind a `+`. */
export function mailboxOf(address: string): string {
  return address.toLowerCase().replace(/\+.*@/, '@');
}

/** Whether two addresses are one to everybody but the strictest servers. */
export function isSameAddress(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase();
}

function rejected(text: string, why: string): IdentifierReading {
  const reason = `"${text.slice(0, MAX_LENGTH)}" ${why}`;
  return { ok: false, problem: 'rejectedIdentifier', reason };
}
