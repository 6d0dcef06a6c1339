// Writes and reads names as GeneralNames (RFC 5280 §4.2.1.6), in the forms that NAME_TYPES gives them.
// Invariant: reading an encoded name returns the same name.

import { assert } from '../../../core/lib/assert.ts';
import { fromUtf8 } from '../../../core/lib/bytes.ts';
import type { DeviceName } from '../../../core/lib/names/device.ts';
import type { Identifier, IdentifierType } from '../../../core/lib/names/identifier.ts';
import { bytesToIp, ipToBytes } from '../../../core/lib/names/ip-address.ts';
import {
  GENERAL_NAME,
  IDENTIFIER_TYPES,
  NAME_TYPES,
  type NameEncoding,
} from '../../../core/lib/names/name-types.ts';
import { characterString, contextTag, encode, explicit, objectIdentifier, TAG } from '../der.ts';
import { type DerValue, readDer } from '../der-reader.ts';
import { encodeDeviceName, OTHER_NAME, readDeviceName, splitOtherName } from '../device-name.ts';
import { refuse } from './refusal.ts';

/** A name as a certificate or a CSR has it. It may be invalid. */
export interface RawName {
  readonly type: IdentifierType;
  readonly text: string;
}

/** The choices of GeneralName by tag, for messages about those that cannot be used. */
export const GENERAL_NAME_TYPES: ReadonlyMap<number, string> = new Map([
  [OTHER_NAME, 'otherName'],
  [contextTag(3, 'constructed'), 'x400Address'],
  [contextTag(4, 'constructed'), 'directoryName'],
  [contextTag(5, 'constructed'), 'ediPartyName'],
  [GENERAL_NAME.uri, 'uniformResourceIdentifier'],
  [contextTag(8, 'primitive'), 'registeredID'],
]);

export function generalName(name: Identifier): Uint8Array {
  const { encoding } = NAME_TYPES[name.type];
  assert(encoding.form !== 'subject', 'a common name must not be encoded as a SAN');
  switch (encoding.form) {
    case 'ascii':
      return characterString(encoding.tag, name.value);
    case 'address':
      return encode(encoding.tag, ipToBytes(name.value)!);
    case 'utf8': {
      const value = characterString(TAG.utf8String, name.value);
      return encode(OTHER_NAME, objectIdentifier(encoding.otherName), explicit(0, value));
    }
    case 'device':
      return encodeDeviceName(name as DeviceName);
  }
}

/**
 * The canonical name, if it is valid and has one of these types. Throws X509Refusal or DerError.
 */
export function readGeneralName(
  name: DerValue,
  what: string,
  types: readonly IdentifierType[] = IDENTIFIER_TYPES,
): Identifier {
  const raw = rawName(name, types);
  if (raw === undefined) {
    const type = GENERAL_NAME_TYPES.get(name.tag) ?? `unknown (tag ${name.tag})`;
    const supported = types.includes('uri')
      ? 'remove it, because Akamu supports only DNS names, IP addresses, email addresses, URIs, UPNs and device identifiers'
      : 'only dNSName, iPAddress and rfc822Name are supported';
    return refuse({
      problem: `the subjectAltName of ${what} has a name of type ${type}`,
      fix: supported,
    });
  }
  const { read, encoding } = NAME_TYPES[raw.type];
  const reading = read(raw.text);
  if (reading.ok) return reading.value;
  const field = 'field' in encoding ? encoding.field : 'an otherName';
  return refuse(`${field} in the subjectAltName of ${what} is invalid: ${reading.reason}`);
}

/** Undefined if the name has none of these types. Throws X509Refusal or DerError. */
export function rawName(
  name: DerValue,
  types: readonly IdentifierType[] = IDENTIFIER_TYPES,
): RawName | undefined {
  for (const type of types) {
    const text = textOf(name, type, NAME_TYPES[type].encoding);
    if (text !== undefined) return { type, text };
  }
  return undefined;
}

function textOf(name: DerValue, type: IdentifierType, encoding: NameEncoding): string | undefined {
  const { tag, content } = name;
  switch (encoding.form) {
    case 'ascii':
      if (tag !== encoding.tag) return undefined;
      return Buffer.from(content).toString('latin1');
    case 'address':
      if (tag !== encoding.tag) return undefined;
      if (content.length === 4 || content.length === 16) return bytesToIp(content);
      return refuse(`${encoding.field} in a subjectAltName is not 4 or 16 bytes`);
    case 'utf8': {
      const other = tag === OTHER_NAME ? splitOtherName(name) : undefined;
      if (other?.oid !== encoding.otherName) return undefined;
      return fromUtf8(readDer(other.value, TAG.utf8String, 'an otherName').content);
    }
    case 'device': {
      const device = tag === OTHER_NAME ? readDeviceName(name) : undefined;
      return device?.type === type ? device.value : undefined;
    }
    case 'subject':
      return undefined;
  }
}
