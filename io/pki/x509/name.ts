// Distinguished names (RFC 5280 §4.1.2.4): encodes those of our certificates, and reads the common
// names of CSRs.
// Invariant: a name from a certificate is copied as bytes, never decoded and re-encoded.

import { equalBytes, toHex } from '../../../core/lib/bytes.ts';
import { SUBJECT_PARTS, type SubjectPart } from '../../../core/lib/x509.ts';
import { characterString, sequence, setOf, TAG } from '../der.ts';
import {
  type DerValue,
  readChildren,
  readDer,
  readObjectIdentifier,
  readSequence,
  readString,
} from '../der-reader.ts';
import { encodedOid, OID } from './oids.ts';
import { refuse } from './refusal.ts';

/** The maximum length of a common name or organization, in characters (RFC 5280 appendix A.1). */
export const MAX_NAME_PART = 64;

/** By OID, as OpenSSL and RFC 4514 abbreviate them. */
export const ATTRIBUTE_LABELS: ReadonlyMap<string, string> = new Map([
  [OID.commonName, 'CN'],
  [OID.country, 'C'],
  [OID.locality, 'L'],
  [OID.state, 'ST'],
  [OID.organization, 'O'],
  [OID.organizationalUnit, 'OU'],
]);

export type NameParts = { readonly [part in SubjectPart | 'commonName']?: string | undefined };

/** `text` and `suffix` within `MAX_NAME_PART`. It cuts `text` first, and only between characters. */
export function fitName(text: string, suffix = ''): string {
  const start = [...text].slice(0, Math.max(0, MAX_NAME_PART - suffix.length)).join('');
  return start === '' ? suffix.trimStart().slice(0, MAX_NAME_PART) : start + suffix;
}

/** DER of a name with the parts that are given, the common name last. */
export function encodeName(parts: NameParts): Uint8Array {
  const attributes = ([...SUBJECT_PARTS, 'commonName'] as const)
    .filter((type) => parts[type] !== undefined)
    .map((type) => {
      // Appendix A.1 requires a PrintableString for the two-letter country code.
      const tag = type === 'country' ? TAG.printableString : TAG.utf8String;
      const value = characterString(tag, parts[type]!);
      return setOf(sequence(encodedOid(type), value));
    });
  return sequence(...attributes);
}

/**
 * A DER name with its last common name replaced, or with one added. Throws X509Refusal or DerError.
 */
export function withCommonName(name: Uint8Array, commonName: string): Uint8Array {
  const partsOf = (der: Uint8Array): Uint8Array[] =>
    readChildren(readDer(der, TAG.sequence, 'the name'), 'the name').map(({ bytes }) => bytes);
  const parts = partsOf(name);
  const at = parts.findLastIndex((part) => commonNamesOf(sequence(part), 'the name').length > 0);
  parts.splice(at < 0 ? parts.length : at, 1, ...partsOf(encodeName({ commonName })));
  return sequence(...parts);
}

/** Whether a DER name has no parts. */
export function isEmptyName(name: Uint8Array): boolean {
  return name.length === 2;
}

/**
 * Whether two DER names are equal, regardless of their string types (RFC 5280 §7.1). Throws
 * X509Refusal or DerError.
 */
export function isSameName(left: Uint8Array, right: Uint8Array): boolean {
  return equalBytes(left, right) || comparable(left) === comparable(right);
}

function comparable(name: Uint8Array): string {
  const what = 'the name';
  const attributes = readChildren(readDer(name, TAG.sequence, what), what).map((relative) => {
    const each = readChildren(relative, what).map((attribute) => {
      const { oid: type, value } = readAttribute(attribute);
      const text = readString(value)?.normalize('NFKC').toLowerCase().trim().replace(/\s+/g, ' ');
      return `${type}=${text ?? toHex(value.bytes)}`;
    });
    return each.sort();
  });
  return JSON.stringify(attributes);
}

/** The attributes of a DER name, in order. Throws DerError. */
export function attributesOf(name: Uint8Array): readonly ReturnType<typeof readAttribute>[] {
  const what = 'the name';
  return readChildren(readDer(name, TAG.sequence, what), what)
    .flatMap((relative) => readChildren(relative, what))
    .map(readAttribute);
}

function readAttribute({ bytes }: DerValue): { readonly oid: string; readonly value: DerValue } {
  const fields = readSequence(bytes, 'the name');
  const oid = readObjectIdentifier(fields.next(TAG.objectIdentifier, 'a type'), 'the name');
  return { oid, value: fields.any('a value') };
}

/** All common names in a DER name, in order. Throws X509Refusal or DerError. */
export function commonNamesOf(name: Uint8Array, what: string): string[] {
  const relativeNames = readChildren(readDer(name, TAG.sequence, what), what);
  return relativeNames.flatMap((relative) => {
    if (relative.tag !== TAG.set)
      refuse(`${what} contains a value that is not a set of attributes`);
    return readChildren(relative, what).flatMap((attribute) => commonNameOf(attribute.bytes, what));
  });
}

function commonNameOf(attribute: Uint8Array, what: string): string[] {
  const fields = readSequence(attribute, what);
  const type = readObjectIdentifier(fields.next(TAG.objectIdentifier, 'an attribute type'), what);
  const value = fields.any('an attribute value');
  fields.end();
  if (type !== OID.commonName) return [];
  const text = readString(value);
  return [
    text ??
      refuse({ problem: `the common name in ${what} is not readable text`, fix: 'use UTF8String' }),
  ];
}
