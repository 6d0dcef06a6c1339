// Device names in certificates and CSRs: a subjectAltName otherName that holds a
// PermanentIdentifier (RFC 4043 §2) or a HardwareModuleName (RFC 4108 §5).
// Invariant: parsing a name and encoding it again gives the same bytes.

import { fromUtf8, toUtf8 } from '../../core/lib/bytes.ts';
import { type DeviceName, readDevice, splitDeviceName } from '../../core/lib/names/device.ts';
import {
  characterString,
  contextTag,
  encode,
  explicit,
  objectIdentifier,
  octetString,
  sequence,
  TAG,
} from './der.ts';
import { DerReader, type DerValue, readObjectIdentifier, readSequence } from './der-reader.ts';

/** The tag of otherName in a GeneralName (RFC 5280 §4.2.1.6). */
export const OTHER_NAME: number = contextTag(0, 'constructed');

const PERMANENT_IDENTIFIER = '1.3.6.1.5.5.7.8.3';
const HARDWARE_MODULE_NAME = '1.3.6.1.5.5.7.8.4';

/** The whole GeneralName. */
export function encodeDeviceName(name: DeviceName): Uint8Array {
  const { serial, oid } = splitDeviceName(name);
  const kind = oid === undefined ? [] : [objectIdentifier(oid)];
  const isModule = name.type === 'hardware-module';
  const value = isModule
    ? sequence(...kind, octetString(toUtf8(serial)))
    : sequence(characterString(TAG.utf8String, serial), ...kind);
  const type = isModule ? HARDWARE_MODULE_NAME : PERMANENT_IDENTIFIER;
  return encode(OTHER_NAME, objectIdentifier(type), explicit(0, value));
}

/** The type of an otherName, and the DER of its value. Throws DerError. */
export function splitOtherName({ content }: DerValue) {
  const fields = new DerReader(content, 'an otherName');
  const oid = readObjectIdentifier(fields.next(TAG.objectIdentifier, 'its type'), 'an otherName');
  const value = fields.next(contextTag(0, 'constructed'), 'its value').content;
  fields.end();
  return { oid, value };
}

/** The device that an otherName names; undefined when it is of another kind. Throws DerError. */
export function readDeviceName(name: DerValue): DeviceName | undefined {
  const { oid: type, value } = splitOtherName(name);
  if (type !== PERMANENT_IDENTIFIER && type !== HARDWARE_MODULE_NAME) return undefined;
  const isModule = type === HARDWARE_MODULE_NAME;
  const what = isModule ? 'a HardwareModuleName' : 'a PermanentIdentifier';
  const parts = readSequence(value, what);
  const before = parts.optional(TAG.objectIdentifier, 'its object identifier');
  const serial = parts.optional(isModule ? TAG.octetString : TAG.utf8String, 'its serial number');
  const oid = before ?? parts.optional(TAG.objectIdentifier, 'its object identifier');
  parts.end();
  const text = serial && fromUtf8(serial.content);
  if (text === undefined || text.includes('/')) return undefined;
  const behind = oid === undefined ? '' : `/${readObjectIdentifier(oid, what)}`;
  const device = isModule ? 'hardware-module' : 'permanent-identifier';
  const reading = readDevice(device, text + behind);
  return reading.ok ? { type: device, value: reading.value.value } : undefined;
}
