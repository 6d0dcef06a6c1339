// Parses X.509 extensions (RFC 5280 §4.2) in certificates and CSRs.
// Invariant: duplicate extensions are rejected (RFC 5280 §4.2), and names are canonicalized.

import {
  type Identifier,
  readDnsName,
  readIdentifier,
  readIpAddress,
} from '../../../core/lib/names/identifier.ts';
import { bytesToIp } from '../../../core/lib/names/ip-address.ts';
import { contextTag, TAG } from '../der.ts';
import {
  type DerValue,
  readChildren,
  readDer,
  readNamedBits,
  readObjectIdentifier,
  readSequence,
  readSmallInteger,
} from '../der-reader.ts';
import { OTHER_NAME, readDeviceName } from '../device-name.ts';
import { GENERAL_NAME, KEY_USAGE, type KeyUsage } from './extensions.ts';
import { dottedOid, OID, type Oid } from './oids.ts';
import { refuse } from './refusal.ts';

export interface Extension {
  /** Dotted object identifier. */
  readonly oid: string;
  readonly critical: boolean;
  /** Content of the OCTET STRING. */
  readonly value: Uint8Array;
  /** The whole Extension. */
  readonly bytes: Uint8Array;
}

/** The GeneralName choices by tag, for error messages. */
export const GENERAL_NAME_TYPES: ReadonlyMap<number, string> = new Map([
  [OTHER_NAME, 'otherName'],
  [contextTag(3, 'constructed'), 'x400Address'],
  [contextTag(4, 'constructed'), 'directoryName'],
  [contextTag(5, 'constructed'), 'ediPartyName'],
  [contextTag(6, 'primitive'), 'uniformResourceIdentifier'],
  [contextTag(8, 'primitive'), 'registeredID'],
]);

/** Extensions ::= SEQUENCE OF Extension, as DER. Throws Refusal or DerError. */
export function readExtensions(der: Uint8Array, what: string): Extension[] {
  const list = readChildren(readDer(der, TAG.sequence, `the extensions of ${what}`), what);
  const extensions = list.map((member) => readExtension(member, what));
  const seen = new Set<string>();
  for (const { oid } of extensions) {
    if (seen.has(oid)) refuse(`${what} has extension ${oid} twice`);
    seen.add(oid);
  }
  return extensions;
}

export function findExtension(list: readonly Extension[], name: Oid): Extension | undefined {
  const wanted = dottedOid(name);
  return list.find(({ oid }) => oid === wanted);
}

/** The names in a subjectAltName extension value, in order. */
export function readAltNames(value: Uint8Array, what: string): Identifier[] {
  const names = readChildren(readDer(value, TAG.sequence, 'subjectAltName'), 'subjectAltName');
  if (names.length === 0) refuse(`the subjectAltName of ${what} is empty; add the names to it`);
  return names.map((name) => readGeneralName(name, what));
}

/** The URLs in authorityInfoAccess (RFC 5280 §4.2.2.1). Throws Refusal or DerError. */
export function accessUrlsOf(
  extensions: readonly Extension[],
  method: 'accessOcsp' | 'accessCaIssuers',
): readonly string[] {
  const what = 'authorityInfoAccess';
  const found = findExtension(extensions, what);
  const descriptions = found ? readChildren(readDer(found.value, TAG.sequence, what), what) : [];
  return descriptions.flatMap(({ bytes }) => {
    const fields = readSequence(bytes, what);
    const oid = readObjectIdentifier(fields.next(TAG.objectIdentifier, 'a method'), what);
    const { tag, content } = fields.any('a location');
    const isWanted = oid === OID[method] && tag === contextTag(6, 'primitive');
    return isWanted ? Buffer.from(content).toString('latin1') : [];
  });
}

export function readBasicConstraints(value: Uint8Array): { ca: boolean; pathLength?: number } {
  const fields = readSequence(value, 'basicConstraints');
  const ca = fields.optional(TAG.boolean, 'cA');
  const pathLength = fields.optional(TAG.integer, 'pathLenConstraint');
  fields.end();
  return {
    ca: isTrue(ca),
    ...(pathLength && { pathLength: readSmallInteger(pathLength, 'pathLenConstraint') }),
  };
}

/** Numbers of the bits that are set. */
export function readKeyUsage(value: Uint8Array): number[] {
  return readNamedBits(readDer(value, TAG.bitString, 'keyUsage'), 'keyUsage');
}

/** Whether a CA's keyUsage allows `usage`. Tolerates the trailing zeros that some roots have. */
export function allowsUsage(extensions: readonly Extension[], usage: KeyUsage): boolean {
  const found = findExtension(extensions, 'keyUsage');
  // Without the extension, all usages are allowed (RFC 5280 §6.1.4 (n)).
  if (found === undefined) return true;
  const [, bits = 0] = readDer(found.value, TAG.bitString, 'keyUsage').content;
  return (bits & (0x80 >> KEY_USAGE[usage])) !== 0;
}

/** Content of the OCTET STRING. */
export function readSubjectKeyIdentifier(value: Uint8Array): Uint8Array {
  return readDer(value, TAG.octetString, 'subjectKeyIdentifier').content;
}

/** The keyIdentifier of an AuthorityKeyIdentifier, if it has one. */
export function readAuthorityKeyIdentifier(value: Uint8Array): Uint8Array | undefined {
  const what = 'authorityKeyIdentifier';
  const fields = readSequence(value, what);
  return fields.optional(contextTag(0, 'primitive'), 'keyIdentifier')?.content;
}

function readExtension(member: DerValue, what: string): Extension {
  const label = `an extension of ${what}`;
  const fields = readSequence(member.bytes, label);
  const oid = readObjectIdentifier(fields.next(TAG.objectIdentifier, 'its identifier'), label);
  const critical = fields.optional(TAG.boolean, 'its criticality');
  const value = fields.next(TAG.octetString, 'its value').content;
  fields.end();
  return { oid, critical: isTrue(critical), value, bytes: member.bytes };
}

/** Some CAs encode TRUE as BER allows, not as 0xff. */
export function isTrue(flag: DerValue | undefined): boolean {
  return flag?.content.some((byte) => byte !== 0) ?? false;
}

export function readGeneralName(name: DerValue, what: string): Identifier {
  const { tag, content } = name;
  if (tag === GENERAL_NAME.dns) {
    const reading = readDnsName(String.fromCharCode(...content.subarray(0, 512)));
    if (reading.ok) return reading.value;
    return refuse(`a dNSName in the subjectAltName of ${what} is invalid: ${reading.reason}`);
  }
  if (tag === GENERAL_NAME.email) {
    const value = String.fromCharCode(...content.subarray(0, 512));
    const reading = readIdentifier({ type: 'email', value });
    if (reading.ok) return reading.value;
    return refuse(`an rfc822Name in the subjectAltName of ${what} is invalid: ${reading.reason}`);
  }
  if (tag === GENERAL_NAME.ip) {
    if (content.length === 4 || content.length === 16) {
      const reading = readIpAddress(bytesToIp(content));
      if (reading.ok) return reading.value;
    }
    return refuse(`an iPAddress in the subjectAltName of ${what} is not 4 or 16 bytes`);
  }
  const device = tag === OTHER_NAME ? readDeviceName(name) : undefined;
  if (device !== undefined) return device;
  const type = GENERAL_NAME_TYPES.get(tag) ?? `unknown (tag ${tag})`;
  return refuse(
    `the subjectAltName of ${what} has a name of type ${type}; ` +
      'only dNSName, iPAddress and rfc822Name are supported',
  );
}
