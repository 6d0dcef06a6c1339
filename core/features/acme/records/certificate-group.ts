// Groups the certificates that verify alike: those of one CA key that share the issuer's name, the
// authorityKeyIdentifier with any serial number in it, and the CRL URLs (RFC 5280 §4.1).
// Invariant: any text has a group, because a peer's record must not be able to stop this node.

import { certificateFields, typeOf } from './certificate-fields.ts';

/** authorityKeyIdentifier and cRLDistributionPoints. */
const GROUPING_OIDS = ['551d23', '551d1f'];

/** 16 hex digits. Only the holder of a CA key chooses these fields, so the hash need not be secure. */
export function certificateGroup(ca: string, base64: string): string {
  const { issuer, extensions } = certificateFields(base64);
  const grouping = extensions.filter((extension) => GROUPING_OIDS.includes(typeOf(extension)));
  let first = 0x811c9dc5;
  let second = 0x9e3779b9;
  const add = (byte: number): void => {
    first = Math.imul(first ^ byte, 0x01000193);
    second = Math.imul(second ^ byte, 0x85ebca6b);
    second ^= second >>> 13;
  };
  for (let at = 0; at < ca.length; at++) add(ca.charCodeAt(at));
  for (const field of [issuer, ...grouping]) field?.bytes.forEach(add);
  return [first, second].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
}
