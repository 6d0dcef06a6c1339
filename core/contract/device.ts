// Names of devices (draft-ietf-acme-device-attest-09 §3, §4): the serial number that a maker gave one,
// and that of the chip that has its keys.
// Invariant: a value stands as it was ordered, byte for byte; nothing is normalized, since makers
// tell two devices apart by any character. Never here: how a device shows that it has such a name
// (io/validate/device-attest-01.ts).

import {
  DEVICE_TYPES,
  type DeviceType,
  type Identifier,
  type IdentifierReading,
} from './identifier-type.ts';

export { DEVICE_TYPES, type DeviceType };

export interface DeviceName extends Identifier {
  readonly type: DeviceType;
}

/** What a value consists of. */
export interface DeviceParts {
  readonly serial: string;
  /** Who assigned it, or what kind of module it is: a dotted object identifier. */
  readonly oid?: string;
}

/** Records and certificates have to hold it, and pages to show it. */
const MAX_LENGTH = 200;
const ARC = '(?:0|[1-9]\\d*)';
/** §3.1: serial number, and an object identifier behind a slash. */
const VALUE = new RegExp(`^([^/]+)(?:/((?:[01]\\.[1-3]?\\d|2\\.${ARC})(?:\\.${ARC})*))?$`, 'u');
/** What nobody can see, or what turns the text around it; and halves of a character. */
const UNSEEN = /[\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]|\p{Cc}|\p{Cs}/u;

export function isDevice(name: Identifier): name is DeviceName {
  return DEVICE_TYPES.some((type) => type === name.type);
}

/** Reads the value of an identifier of one of these types. */
export function readDevice(type: DeviceType, value: string): IdentifierReading {
  const shown = `"${value.slice(0, MAX_LENGTH)}"`;
  if (value.length > MAX_LENGTH) {
    const reason = `${shown} is longer than ${MAX_LENGTH} characters`;
    return { ok: false, problem: 'rejectedIdentifier', reason };
  }
  const parts = VALUE.exec(value);
  if (parts === null || (type === 'hardware-module' && parts[2] === undefined)) {
    const form = type === 'hardware-module' ? 'SERIAL/1.2.3.4' : 'SERIAL or SERIAL/1.2.3.4';
    const reason = `${shown} is not a valid ${type}; use ${form} with no other slashes`;
    return { ok: false, problem: 'malformed', reason };
  }
  if (UNSEEN.test(value)) {
    const reason = `a ${type} must not contain invisible characters`;
    return { ok: false, problem: 'rejectedIdentifier', reason };
  }
  return { ok: true, value: { type, value } };
}

/** The parts of a value that was read. */
export function partsOf({ value }: DeviceName): DeviceParts {
  const [serial = '', oid] = value.split('/');
  return { serial, ...(oid !== undefined && { oid }) };
}
