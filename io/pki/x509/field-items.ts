// Splits a subject or an extension into the items that compare.ts compares, such as single SANs.
// Invariant: items that differ in meaning have different keys, even if their labels are cut short.
// Every function throws X509Refusal or DerError.

import { toHex } from '../../../core/lib/bytes.ts';
import { NAME_TYPES } from '../../../core/lib/names/name-types.ts';
import { quote } from '../../printable.ts';
import { octetString, TAG } from '../der.ts';
import {
  type DerValue,
  readChildren,
  readDer,
  readObjectIdentifier,
  readSequence,
} from '../der-reader.ts';
import { extensionLabels, oidName, subjectLabel } from './csr-labels.ts';
import { type Field, fieldText, readFields } from './csr-parts.ts';
import { readDistributionPoint } from './distribution-point.ts';
import { GENERAL_NAME_TYPES, rawName } from './general-name.ts';
import { OID } from './oids.ts';

/** Labels, by the key that identifies each item. */
export type Items = ReadonlyMap<string, string>;
type Item = readonly [key: string, label: string];

const WHAT = 'a field';

/** For the extensions that are lists: the items in one member. */
const MEMBER_ITEMS = new Map<string, (member: DerValue) => readonly Item[]>([
  [OID.subjectAltName, (name) => [nameItem('SAN', name)]],
  [OID.crlDistributionPoints, distributionItems],
  [OID.authorityInfoAccess, accessItems],
  [OID.certificatePolicies, policyItems],
]);

const ACCESS_METHODS: ReadonlyMap<string, string> = new Map([
  [OID.accessOcsp, 'OCSP location'],
  [OID.accessCaIssuers, 'issuer location'],
]);

/** The labels of the `wanted` items that are not among `items`. */
export function missingFrom(items: Items, wanted: Items): readonly string[] {
  return [...wanted].filter(([key]) => !items.has(key)).map(([, label]) => label);
}

/** A field that is repeated counts each time. */
export function subjectItems(subject: Uint8Array): Items {
  const counts = new Map<string, number>();
  const items = new Map<string, string>();
  for (const field of readFields(membersOf(subject))) {
    const key = fieldKey(field);
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    items.set(`${count} ${key}`, subjectLabel(field));
  }
  return items;
}

/** Equal for two subjects that differ at most in their string types. */
export function subjectLayout(subject: Uint8Array): string {
  return JSON.stringify(membersOf(subject).map((rdn) => readFields([rdn]).map(fieldKey)));
}

export function extensionItems(oid: string, value: Uint8Array | undefined): Items {
  if (value === undefined) return new Map();
  const itemsOf = MEMBER_ITEMS.get(oid);
  if (itemsOf !== undefined) return new Map(membersOf(value).flatMap(itemsOf));
  const field = { oid, value: readDer(octetString(value), TAG.octetString, WHAT) };
  return new Map(extensionLabels(field).map((label) => [label, label]));
}

/** The OIDs of the services that an authorityInfoAccess value locates. */
export function accessMethods(value: Uint8Array | undefined): readonly string[] {
  return value ? membersOf(value).map((member) => readAccess(member).method) : [];
}

function membersOf(der: Uint8Array): readonly DerValue[] {
  return readChildren(readDer(der, TAG.sequence, WHAT), WHAT);
}

function fieldKey(field: Field): string {
  return `${field.oid}=${fieldText(field) ?? toHex(field.value.bytes)}`;
}

function nameItem(role: string, name: DerValue): Item {
  const raw = rawName(name);
  if (raw === undefined) {
    const type = GENERAL_NAME_TYPES.get(name.tag) ?? 'unknown';
    return [`${role} ${toHex(name.bytes)}`, `a ${role} of type ${type}`];
  }
  const reading = NAME_TYPES[raw.type].read(raw.text);
  const canonical = reading.ok ? reading.value.value : raw.text;
  return [`${role} ${raw.type} ${canonical}`, `${role} ${quote(raw.text)}`];
}

function distributionItems(point: DerValue): readonly Item[] {
  const { names } = readDistributionPoint(point);
  if (names.length === 0) return [[toHex(point.bytes), 'a CRL issuer']];
  return names.map((name) => nameItem('CRL location', name));
}

function accessItems(member: DerValue): readonly Item[] {
  const { method, location } = readAccess(member);
  return [nameItem(ACCESS_METHODS.get(method) ?? `${method} location`, location)];
}

function readAccess({ bytes }: DerValue) {
  const fields = readSequence(bytes, WHAT);
  const method = readObjectIdentifier(fields.next(TAG.objectIdentifier, 'a method'), WHAT);
  return { method, location: fields.any('a location') };
}

function policyItems({ bytes }: DerValue): readonly Item[] {
  const fields = readSequence(bytes, WHAT);
  const oid = readObjectIdentifier(fields.next(TAG.objectIdentifier, 'a policy'), WHAT);
  const label = `certificate policy ${oidName(oid)}`;
  const policy: Item = [oid, label];
  return fields.done ? [policy] : [policy, [toHex(bytes), `the qualifiers of ${label}`]];
}
