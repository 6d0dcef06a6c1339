// The names by which an operator can select a certificate, and which spellings are the same name.
// Invariant: it never joins two holders. What many of them may share, such as a container or a contact
// address, selects nothing, and letters that only look or sound alike stay different.
// Never here: whether one certificate renews another (same-holder.ts).

import { fromUtf8 } from '../../../lib/bytes.ts';
import { canonicalIp } from '../../../lib/names/ip-address.ts';
import { GENERAL_NAME } from '../../../lib/names/name-types.ts';
import { hostInCommonName } from '../../../lib/names/person.ts';
import {
  certificateFields,
  children,
  membersOf,
  typeOf,
  type Value,
} from './certificate-fields.ts';
import { type Holder, holderOf, OID, textOf } from './certificate-holder.ts';

export interface WholeNames {
  /** The SANs, and the holder's common name and email address from the subject. */
  readonly own: readonly string[];
  /** The containers in the subject, and the contact address of a server or a CA. */
  readonly shared: readonly string[];
}

/** Bounds the search terms of an imported certificate, which can have more names than an order. */
const MAX_NAMES = 1_000;

const TEXT_TAGS: readonly number[] = [GENERAL_NAME.email, GENERAL_NAME.dns, GENERAL_NAME.uri];

/** What precedes the case-sensitive part of a URI (RFC 3986 §6.2.2.1, RFC 8141 §3.1). */
const URI_START = /^(?:urn:uuid:.*|urn:[\w-]+:|[a-z][a-z0-9+.-]{2,31}:(?:\/\/[^/?#]*)?)/i;

/** `listed` are the values of the record's identifiers, `der` is in base64, and `parsed` its holder. */
export function wholeNames(listed: readonly string[], der: string, parsed?: Holder): WholeNames {
  const { subject, extensions } = certificateFields(der);
  const { isCa, isClient, isServer, principalNames } = parsed ?? holderOf(der);
  const attributes = children(subject).flatMap(children);
  const commonNames = commonNamesIn(attributes);
  const altNames = isCa ? [] : membersOf(extensions, OID.subjectAltName);
  const hasHost =
    altNames.some(({ tag }) => tag === GENERAL_NAME.dns || tag === GENERAL_NAME.ip) ||
    commonNames.own.some(hostInCommonName);
  const isPerson = !isCa && !isServer && (isClient || !hasHost);
  const addresses = textsIn(attributes, OID.emailAddress);
  // An import may have listed any common name, with a ? for each control character.
  const copies = new Set(
    [...commonNames.own, ...commonNames.shared].map((name) =>
      nameKey(name.replace(/\p{Cc}/gu, '?').trim()),
    ),
  );
  const own = [
    ...commonNames.own,
    ...(isPerson ? addresses : []),
    ...principalNames,
    ...listed.filter((name) => !copies.has(nameKey(name))),
    // The list may have a long SAN in shortened form.
    ...altNames.filter(({ tag }) => TEXT_TAGS.includes(tag)).map(textOf),
  ];
  const shared = [...commonNames.shared, ...(isPerson ? [] : addresses)];
  return { own: distinct(own), shared: distinct(shared) };
}

/** Equal for the spellings of one name. Unlike a search, it keeps Weiß and Weiss apart. */
export function nameKey(name: string): string {
  const spaced = repairUtf8(name).normalize('NFC').trim().replace(/\s+/g, ' ');
  // Lists show what cannot be printed as U+FFFD.
  const text = spaced.replace(/[\p{Cc}\p{Cf}\p{Cs}]/gu, '\ufffd');
  const address = canonicalIp(text.replace(/^\[(.*)\]$/, '$1'));
  if (address !== undefined) return address;
  const [start] = text.includes(' ') ? [] : (URI_START.exec(text) ?? []);
  if (start !== undefined) return start.toLowerCase() + text.slice(start.length);
  const lower = text.toLowerCase();
  return hostInCommonName(lower) ? lower.replace(/\.$/, '') : lower;
}

/** Active Directory has a common name for each container. The holder's is the farthest from the domain. */
function commonNamesIn(attributes: readonly Value[]): WholeNames {
  const types = attributes.map(typeOf);
  const names = textsIn(attributes, OID.commonName);
  const isReversed = types.indexOf(OID.domainComponent) > types.indexOf(OID.commonName);
  const holder = names.at(isReversed ? 0 : -1);
  const isOwn = (name: string): boolean => name === holder || hostInCommonName(name) !== undefined;
  return { own: names.filter(isOwn), shared: names.filter((name) => !isOwn(name)) };
}

function textsIn(attributes: readonly Value[], oid: string): readonly string[] {
  return attributes
    .filter((attribute) => typeOf(attribute) === oid)
    .flatMap((attribute) => children(attribute).slice(1, 2))
    .map(textOf);
}

function distinct(names: readonly string[]): readonly string[] {
  const byKey = new Map<string, string>();
  for (const name of new Set(names)) {
    const key = nameKey(name);
    if (key !== '' && !byKey.has(key)) byKey.set(key, repairUtf8(name).trim());
  }
  return [...byKey.values()].slice(0, MAX_NAMES);
}

/** Without -utf8, `openssl req` reads UTF-8 as Latin-1 and encodes it again, so that ü becomes Ã¼. */
export function repairUtf8(text: string): string {
  if (!/[\u00c2-\u00f4]/.test(text) || /[\u0100-\uffff]/.test(text)) return text;
  return fromUtf8(Uint8Array.from(text, (character) => character.charCodeAt(0))) ?? text;
}
