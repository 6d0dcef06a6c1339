// Splits a CSR (PKCS#10, RFC 2986) into its key, signature, subject and attributes.
// Invariant: only the outer structure must be DER. A malformed subject field, attribute or extension
// comes back as unreadable, so that it matters only to a caller that needs it.

import { contextTag, TAG } from '../der.ts';
import {
  DerReader,
  type DerValue,
  readBitString,
  readObjectIdentifier,
  readSequence,
  readString,
} from '../der-reader.ts';
import { refuse, unlessMalformed } from './refusal.ts';

export interface CsrParts {
  /** The signed bytes. */
  readonly info: Uint8Array;
  readonly algorithm: Uint8Array;
  readonly signature: Uint8Array;
  readonly spki: Uint8Array;
  /** The subject as DER. */
  readonly name: Uint8Array;
  readonly subject: readonly Field[];
  readonly attributes: readonly Field[];
}

/** A subject field, attribute or extension: a SEQUENCE that starts with a type and ends with a value. */
export interface Field {
  /** Undefined if it is unreadable. */
  readonly oid: string | undefined;
  readonly value: DerValue;
}

/** Each malformed field costs an exception, so their number is bounded. */
const MAX_FIELDS = 256;
/** No DER value has this tag. */
const UNREADABLE: DerValue = { tag: -1, content: new Uint8Array(), bytes: new Uint8Array() };

/** Verifies nothing. Throws X509Refusal or DerError. */
export function splitCsr(der: Uint8Array): CsrParts {
  const outer = readSequence(der, 'it');
  const info = outer.next(TAG.sequence, 'the signed part').bytes;
  const algorithm = outer.next(TAG.sequence, 'the signature algorithm').bytes;
  const signature = readBitString(outer.next(TAG.bitString, 'the signature'), 'the signature');
  outer.end();
  const fields = readSequence(info, 'the signed part');
  // §4.1 defines only version 0, but many clients write 2, so it is ignored.
  fields.next(TAG.integer, 'the version');
  const name = fields.next(TAG.sequence, 'the subject');
  const subject = subjectFields(name);
  const spki = fields.next(TAG.sequence, 'the public key').bytes;
  // §4.1 requires the attributes even if there are none, but some programs leave them out.
  const attributes = fields.optional(contextTag(0, 'constructed'), 'the attributes');
  fields.end();
  return {
    info,
    algorithm,
    signature,
    spki,
    name: name.bytes,
    subject,
    attributes: attributes ? readFields([attributes]) : [],
  };
}

export function subjectFields(name: DerValue): Field[] {
  return readFields(readMembers(name));
}

/** The fields in these lists, which share one limit. Throws X509Refusal. */
export function readFields(lists: readonly DerValue[]): Field[] {
  return bounded(bounded(lists).flatMap(readMembers)).map(readField);
}

/** The members of a constructed value. One unreadable member stands for all that cannot be parsed. */
export function readMembers({ tag, content }: DerValue): DerValue[] {
  if (tag === UNREADABLE.tag || (tag & 0x20) === 0) return [UNREADABLE];
  const reader = new DerReader(content, 'a list');
  const members: DerValue[] = [];
  while (!reader.done && members.at(-1) !== UNREADABLE) {
    members.push(unlessMalformed(() => reader.any('a member')) ?? UNREADABLE);
  }
  return members;
}

/** The text of a subject field. Devices put `*`, `_` and `@` into a PrintableString. */
export function fieldText({ value }: Field): string | undefined {
  return readString(value.tag === TAG.printableString ? { ...value, tag: TAG.ia5String } : value);
}

function readField(member: DerValue): Field {
  const [type, ...rest] = readMembers(member);
  const isTyped = type?.tag === TAG.objectIdentifier;
  const oid = isTyped ? unlessMalformed(() => readObjectIdentifier(type, 'a type')) : undefined;
  return { oid, value: rest.at(-1) ?? UNREADABLE };
}

function bounded(fields: readonly DerValue[]): readonly DerValue[] {
  if (fields.length <= MAX_FIELDS) return fields;
  return refuse({
    problem: `the CSR has over ${MAX_FIELDS} subject fields, attributes or extensions`,
    fix: 'use fewer',
  });
}
