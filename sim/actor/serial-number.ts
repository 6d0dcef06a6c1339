// What a client reads in a certificate without taking its DER apart: the serial number, and with it
// the identifier for renewal information (RFC 9773 §4.1), both ways.
// Invariant: works on real certificates and on their cheap stand-ins.

import { fromBase64Url, fromHex, toBase64Url, toHex } from '../../core/lib/bytes.ts';

/** Of a certificate the INTEGER behind version 3 (RFC 5280 §4.1), or as the stand-in has it. */
export function serialIn(der: Uint8Array): string | undefined {
  const [, cheap] = /"serial":"([0-9a-f]+)"/.exec(String.fromCharCode(...der)) ?? [];
  if (cheap !== undefined) return cheap;
  const [, length, rest] = /^(?:..)*?a00302010202(..)(.*)/.exec(toHex(der)) ?? [];
  return rest?.slice(0, 2 * Number.parseInt(length!, 16)).replace(/^00/, '');
}

/** `keyId`: the key identifier of the CA, as `Policy` has it. */
export function renewalId(keyId: string, serial: string): string {
  // DER puts a zero byte before a first bit that is set.
  const isHigh = Number.parseInt(serial.slice(0, 2), 16) >= 0x80;
  return `${keyId}.${toBase64Url(fromHex(isHigh ? `00${serial}` : serial)!)}`;
}

/** The serial number in such an identifier; undefined when there is none. */
export function serialOfRenewal(id: string): string | undefined {
  const bytes = fromBase64Url(id.split('.')[1] ?? '');
  return bytes && toHex(bytes).replace(/^00/, '');
}
