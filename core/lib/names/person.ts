// Names in any script, for people and devices: common names, and the user principal names (UPNs) of
// Active Directory. Invariant: a name is in NFC and has no character that hides or reorders text, so
// an operator sees what is signed.

import { readDnsName, readIpAddress } from './host.ts';
import {
  type Identifier,
  type IdentifierReading,
  MAX_IDENTITY_LENGTH,
  rejectedName,
} from './identifier-type.ts';

/** RFC 5280 appendix A.1. */
const MAX_COMMON_NAME = 64;
/** Control, bidirectional and invisible characters, lone surrogates, and U+FFFD from a wrong encoding. */
const UNSEEN = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\ufffd]/u;

export function readCommonName(written: string): IdentifierReading {
  const value = written.normalize('NFC').trim();
  const unseen = unseenError('a common name', written);
  if (unseen !== undefined) return unseen;
  if (value === '') return rejectedName(written, 'is an empty common name');
  if ([...value].length > MAX_COMMON_NAME) {
    return rejectedName(value, `is longer than a common name's ${MAX_COMMON_NAME} characters`);
  }
  return { ok: true, value: { type: 'cn', value } };
}

/** The case of the domain is kept, because Kerberos compares it with a realm. */
export function readUpn(written: string): IdentifierReading {
  const value = written.normalize('NFC');
  const unseen = unseenError('a UPN', written);
  if (unseen !== undefined) return unseen;
  if (value.length > MAX_IDENTITY_LENGTH) {
    return rejectedName(value, `is longer than ${MAX_IDENTITY_LENGTH} characters`);
  }
  const [, domain = ''] = /^[^@\s]+@([^@*]+)$/.exec(value) ?? [];
  if (!readDnsName(domain).ok) return rejectedName(value, 'is not a UPN, such as jdoe@example.com');
  return { ok: true, value: { type: 'upn', value } };
}

/**
 * The host that a TLS client could take a common name for, if it is an IP address or has a dot. A label
 * that is not plain, such as `w*` or `bücher`, could match any, so a wildcard takes its place.
 */
export function hostInCommonName(value: string): Identifier | undefined {
  const text = asHostname(value);
  const address = readIpAddress(text.replace(/^\[(.*)\]$/, '$1'));
  if (address.ok) return address.value;
  const labels = text.split('.');
  const isLabel = (label: string): boolean => /^(?:[\w*-]|\P{ASCII})+$/u.test(label);
  if (labels.length < 2 || !labels.every(isLabel)) return undefined;
  const odd = labels.findLastIndex((label) => !/^[\w-]+$/.test(label));
  return { type: 'dns', value: (odd < 0 ? labels : ['*', ...labels.slice(odd + 1)]).join('.') };
}

/** Whether a common name is a hostname that clients match differently, such as `ca.*.com` or an IDN. */
export function isAmbiguousHostname(value: string): boolean {
  const host = hostInCommonName(value);
  return host?.type === 'dns' && host.value !== asHostname(value);
}

/** A common name of one word, such as `nas` or `jdoe`, as a DNS name. It may be a host or a user. */
export function wordInCommonName(value: string): Identifier | undefined {
  const text = asHostname(value);
  return /^[\w*-]+$/.test(text) ? { type: 'dns', value: text } : undefined;
}

/** Maps text as IDNA does (UTS #46), and drops the dot of the DNS root. */
function asHostname(value: string): string {
  return value.normalize('NFKC').toLowerCase().replaceAll('\u3002', '.').replace(/\.$/, '');
}

/** The message must not repeat the text. */
function unseenError(what: string, text: string): IdentifierReading | undefined {
  const point = UNSEEN.exec(text)?.[0].codePointAt(0);
  if (point === undefined) return undefined;
  const code = `U+${point.toString(16).toUpperCase().padStart(4, '0')}`;
  const reason = `${what} must not contain control, bidirectional or invisible characters, but has ${code}`;
  return { ok: false, problem: 'rejectedIdentifier', reason };
}
