// The types of name that a certificate can hold, and all that depends on the type.
// Invariant: a type without a complete entry here does not compile.

import type { DottedOid } from '../x509.ts';
import { readDevice } from './device.ts';
import { readDnsName, readIpAddress } from './host.ts';
import type {
  DeviceType,
  Identifier,
  IdentifierReading,
  IdentifierType,
} from './identifier-type.ts';
import { domainOf, readMailAddress } from './mail-address.ts';
import { hostInCommonName, readCommonName, readUpn } from './person.ts';
import {
  DNS_SUBTREES,
  IP_SUBTREES,
  MAIL_SUBTREES,
  type SubtreeRule,
  URI_SUBTREES,
} from './subtrees.ts';
import { readUri } from './uri.ts';

export interface NameType {
  /** As pages and messages show the type. */
  readonly label: string;
  /** What an operator may write before a colon to state the type, as in `DNS:example.com`. */
  readonly prefix: string | undefined;
  /** Parses text, and returns its canonical form. */
  readonly read: (text: string) => IdentifierReading;
  readonly encoding: NameEncoding;
  /** How an ACME client proves the name. With `none`, only an operator can vouch for it. */
  readonly challenges:
    | 'dns-or-connection'
    | 'connection'
    | 'email-reply-00'
    | 'device-attest-01'
    | 'none';
  /** The host that the name policy judges and whose CAA records count, if the name has one. */
  readonly hostOf: (value: string) => Identifier | undefined;
  /** The CAA property that applies (RFC 8659, RFC 9495). */
  readonly caa: 'issue' | 'issuemail' | undefined;
  /** Without a rule, any name constraint on the type rules out all of its names. */
  readonly subtrees: SubtreeRule | undefined;
  /** Searches ignore case. For `text`, they also ignore Unicode composition and spacing. */
  readonly search: 'name' | 'text';
}

/** Where a certificate holds the name. io/pki/x509/general-name.ts writes and reads each form. */
export type NameEncoding =
  /** A choice of GeneralName (RFC 5280 §4.2.1.6), with its tag and its name. */
  | { readonly form: 'ascii' | 'address'; readonly tag: number; readonly field: string }
  /** A UTF8String in an otherName. */
  | { readonly form: 'utf8'; readonly otherName: DottedOid }
  | { readonly form: 'device' }
  /** The common name in the subject, and not a SAN. */
  | { readonly form: 'subject' };

/** The DER tags of GeneralName (RFC 5280 §4.2.1.6): [1], [2], [6] and [7], IMPLICIT. */
export const GENERAL_NAME = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const;

export const NAME_TYPES: { readonly [type in IdentifierType]: NameType } = {
  dns: {
    label: 'DNS name',
    prefix: 'DNS',
    read: readDnsName,
    encoding: { form: 'ascii', tag: GENERAL_NAME.dns, field: 'a dNSName' },
    challenges: 'dns-or-connection',
    hostOf: (value) => ({ type: 'dns', value }),
    caa: 'issue',
    subtrees: DNS_SUBTREES,
    search: 'name',
  },
  ip: {
    label: 'IP address',
    prefix: 'IP',
    read: readIpAddress,
    encoding: { form: 'address', tag: GENERAL_NAME.ip, field: 'an iPAddress' },
    // RFC 8738 §7 rules out DNS.
    challenges: 'connection',
    hostOf: (value) => ({ type: 'ip', value }),
    caa: undefined,
    subtrees: IP_SUBTREES,
    search: 'name',
  },
  email: {
    label: 'email address',
    prefix: 'email',
    read: readMailAddress,
    encoding: { form: 'ascii', tag: GENERAL_NAME.email, field: 'an rfc822Name' },
    challenges: 'email-reply-00',
    hostOf: (value) => ({ type: 'dns', value: domainOf(value) }),
    caa: 'issuemail',
    subtrees: MAIL_SUBTREES,
    search: 'name',
  },
  'permanent-identifier': device('permanent-identifier'),
  'hardware-module': device('hardware-module'),
  uri: {
    label: 'URI',
    prefix: 'URI',
    read: readUri,
    encoding: { form: 'ascii', tag: GENERAL_NAME.uri, field: 'a uniformResourceIdentifier' },
    challenges: 'none',
    hostOf: () => undefined,
    caa: undefined,
    subtrees: URI_SUBTREES,
    search: 'name',
  },
  upn: {
    label: 'UPN',
    prefix: 'UPN',
    read: readUpn,
    encoding: { form: 'utf8', otherName: '1.3.6.1.4.1.311.20.2.3' },
    challenges: 'none',
    hostOf: () => undefined,
    caa: undefined,
    // OpenSSL rejects every UPN under a constraint on UPNs.
    subtrees: undefined,
    search: 'text',
  },
  cn: {
    label: 'common name',
    prefix: undefined,
    read: readCommonName,
    encoding: { form: 'subject' },
    challenges: 'none',
    hostOf: hostInCommonName,
    caa: 'issue',
    subtrees: undefined,
    search: 'text',
  },
};

export const IDENTIFIER_TYPES = Object.keys(NAME_TYPES) as readonly IdentifierType[];
/** The types that no challenge can prove. */
export const IDENTITY_TYPES = IDENTIFIER_TYPES.filter(
  (type) => NAME_TYPES[type].challenges === 'none',
);
export const ACME_TYPES = IDENTIFIER_TYPES.filter((type) => !IDENTITY_TYPES.includes(type));

/** Records and requests can have any text as a type. */
export function isIdentifierType(type: unknown): type is IdentifierType {
  return IDENTIFIER_TYPES.some((known) => known === type);
}

/** Splits off the prefix of a type, in upper or lower case. Without one, `rest` is the whole text. */
export function splitPrefix(text: string): {
  readonly type?: IdentifierType;
  readonly rest: string;
} {
  const word = /^([a-z]+):/i.exec(text)?.[1]?.toLowerCase() ?? '';
  const type = IDENTIFIER_TYPES.find((each) => NAME_TYPES[each].prefix?.toLowerCase() === word);
  return type === undefined ? { rest: text } : { type, rest: text.slice(word.length + 1) };
}

/** Whether the text begins as a SPIFFE ID or a URN does. These URIs need no `URI:` prefix. */
export function isBareUri(text: string): boolean {
  return /^(?:spiffe|urn):/i.test(text);
}

export function hostOf({ type, value }: Identifier): Identifier | undefined {
  return NAME_TYPES[type].hostOf(value);
}

export function isAltName({ type }: Identifier): boolean {
  return NAME_TYPES[type].encoding.form !== 'subject';
}

function device(type: DeviceType): NameType {
  return {
    label: type,
    prefix: undefined,
    read: (text) => readDevice(type, text),
    encoding: { form: 'device' },
    challenges: 'device-attest-01',
    hostOf: () => undefined,
    caa: undefined,
    subtrees: undefined,
    search: 'name',
  };
}
