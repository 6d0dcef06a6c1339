// Groups the certificates that are verified with the same chain and CRLs: those of one CA key that
// share the issuer's name, the authorityKeyIdentifier with any serial number in it, and the CRL URLs
// (RFC 5280 §4.1). Those of a subgroup also share their OCSP and issuer URLs.
// Databases store both IDs, so neither may change.
// Invariant: any text has a group, because a peer's record must not be able to stop this node.

import { shortHash } from '../../../lib/short-hash.ts';
import { certificateFields, typeOf } from './certificate-fields.ts';

/** authorityKeyIdentifier and cRLDistributionPoints. */
const GROUPING_OIDS = ['551d23', '551d1f'];
const AUTHORITY_INFO_ACCESS = '2b06010505070101';

/** Only the holder of a CA key chooses these fields, so the hashes need not be secure. */
export function certificateGroups(ca: string, base64: string): { group: string; subgroup: string } {
  const { issuer, extensions } = certificateFields(base64);
  const grouping = extensions.filter((extension) => GROUPING_OIDS.includes(typeOf(extension)));
  const group = shortHash(ca, issuer?.bytes, ...grouping.map(({ bytes }) => bytes));
  const access = extensions.find((extension) => typeOf(extension) === AUTHORITY_INFO_ACCESS);
  return { group, subgroup: `${group}-${shortHash('', access?.bytes).slice(-6)}` };
}

/** The group of a subgroup; undefined for any other ID. */
export function parentGroup(id: string): string | undefined {
  return /^(\w+)-/.exec(id)?.[1];
}
