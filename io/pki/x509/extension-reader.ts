// Parses X.509 extensions (RFC 5280 §4.2) in certificates and CSRs.
// Invariant: duplicate extensions are rejected (RFC 5280 §4.2), and names are canonicalized.

import type { Identifier, IdentifierType } from '../../../core/lib/names/identifier.ts';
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
import { KEY_USAGE, type KeyUsage } from './extensions.ts';
import { readGeneralName } from './general-name.ts';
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

/** Extensions ::= SEQUENCE OF Extension, as DER. Throws X509Refusal or DerError. */
export function readExtensions(der: Uint8Array, what: string): Extension[] {
  const list = readSequence(der, `the extensions of ${what}`);
  const extensions: Extension[] = [];
  // One at a time, so that junk is refused at its first value.
  while (!list.done) extensions.push(readExtension(list.any(`a part of ${what}`), what));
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

/** The names in a subjectAltName extension value, in order. They must have one of `types`. */
export function readAltNames(
  value: Uint8Array,
  what: string,
  types?: readonly IdentifierType[],
): Identifier[] {
  const names = readChildren(readDer(value, TAG.sequence, 'subjectAltName'), 'subjectAltName');
  if (names.length === 0)
    refuse({ problem: `the subjectAltName of ${what} is empty`, fix: 'add the names to it' });
  return names.map((name) => readGeneralName(name, what, types));
}

/** The URLs in authorityInfoAccess (RFC 5280 §4.2.2.1). Throws X509Refusal or DerError. */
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
