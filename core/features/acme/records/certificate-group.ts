// Groups the certificates that verify alike: those of one CA key that share the issuer's name, the
// authorityKeyIdentifier with any serial number in it, and the CRL URLs (RFC 5280 §4.1).
// Invariant: any text has a group, because a peer's record must not be able to stop this node.

import { shortHash } from '../../../lib/short-hash.ts';
import { certificateFields, typeOf } from './certificate-fields.ts';

/** authorityKeyIdentifier and cRLDistributionPoints. */
const GROUPING_OIDS = ['551d23', '551d1f'];

/** 16 hex digits. Only the holder of a CA key chooses these fields, so the hash need not be secure. */
export function certificateGroup(ca: string, base64: string): string {
  const { issuer, extensions } = certificateFields(base64);
  const grouping = extensions.filter((extension) => GROUPING_OIDS.includes(typeOf(extension)));
  return shortHash(ca, issuer?.bytes, ...grouping.map(({ bytes }) => bytes));
}
