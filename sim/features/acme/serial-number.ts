// Extracts a certificate's serial number without a full DER parse, and converts between serial
// numbers and ARI identifiers (RFC 9773 §4.1).
// Invariant: works on both real and simulated certificates.

import { registerMember } from '../../../core/crdt/fields.ts';
import { fromBase64Url, fromHex, toBase64Url, toHex } from '../../../core/lib/bytes.ts';
import type { WorldView } from '../../world/world.ts';

/** The INTEGER after the v3 version field (RFC 5280 §4.1), or a simulated certificate's serial. */
export function readSerial(der: Uint8Array): string | undefined {
  const [, cheap] = /"serial":"([0-9a-f]+)"/.exec(String.fromCharCode(...der)) ?? [];
  if (cheap !== undefined) return cheap;
  const [, length, rest] = /^(?:..)*?a00302010202(..)(.*)/.exec(toHex(der)) ?? [];
  return rest?.slice(0, 2 * Number.parseInt(length!, 16)).replace(/^00/, '');
}

/** `keyId`: the key identifier of the CA, as `Policy` has it. */
export function renewalId(keyId: string, serial: string): string {
  // DER prepends a zero byte if the high bit is set.
  const isHigh = Number.parseInt(serial.slice(0, 2), 16) >= 0x80;
  return `${keyId}.${toBase64Url(fromHex(isHigh ? `00${serial}` : serial)!)}`;
}

/** The serial number in an ARI identifier; undefined if there is none. */
export function serialOfRenewal(id: string): string | undefined {
  const bytes = fromBase64Url(id.split('.')[1] ?? '');
  return bytes && toHex(bytes).replace(/^00/, '');
}

/** The path of a certificate's status, under the CA that issued it. */
export function statusPath({ nodes }: WorldView, serial: string): string {
  const records = nodes.flatMap(({ disk }) => disk.get('certificate', serial.toLowerCase()) ?? []);
  const ca = records.map((record) => registerMember(record, 'made', 'ca')).find(Boolean);
  return `/ca/${ca ?? 'default'}/status/${serial}`;
}
