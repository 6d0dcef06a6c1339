// What a leaf is to have beyond names and key: what the CA gives everybody, or what the terms of the
// order's profile say. Invariant: terms win over the configuration wherever both speak, since all
// nodes have the same terms for an order.

import { isDevice, partsOf } from '../../core/contract/device.ts';
import type { Identifier } from '../../core/contract/identifier.ts';
import type { CertificateTerms, DottedOid, LeafKeyUsage } from '../../core/contract/issuance.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import {
  authorityInfoAccess,
  crlDistributionPoints,
  KEY_USAGE,
  noRevAvail,
} from '../x509/extensions.ts';
import { encodeName, MAX_NAME_PART } from '../x509/name.ts';
import type { OidName } from '../x509/oids.ts';
import type { KeyKind } from '../x509/public-key.ts';

/** Where the issuer of a certificate is asked about it, and found. */
export interface Addresses {
  readonly crlUrl?: string;
  readonly ocspUrl?: string;
  /** Where the issuing certificate can be fetched. */
  readonly issuerUrl?: string;
}

export interface LeafPolicy extends Addresses {
  readonly validityDays: number;
  /** What the chain allows of LEAF_PURPOSES; absent: all. */
  readonly purposes?: readonly OidName[];
  /** The chain constrains subjects, which an empty one always satisfies (RFC 5280 §4.2.1.10). */
  readonly needsEmptySubject?: boolean;
  /** Of the profile that was ordered. */
  readonly terms?: CertificateTerms;
}

/**
 * Private CAs need clientAuth for mutual TLS, which public ones may no longer sell: both, then.
 */
export const LEAF_PURPOSES = ['serverAuth', 'clientAuth'] as const;

/** What the kinds of key can do (RFC 3279 §2.3.1, RFC 5480 §3, RFC 9295, RFC 9881). */
const ABLE: { readonly [family in 'rsa' | 'ec' | 'others']: readonly LeafKeyUsage[] } = {
  rsa: ['digitalSignature', 'contentCommitment', 'keyEncipherment', 'dataEncipherment'],
  ec: ['digitalSignature', 'contentCommitment', 'keyAgreement'],
  others: ['digitalSignature', 'contentCommitment'],
};

export function validityMsOf({ terms, validityDays }: LeafPolicy): number {
  return terms?.validityMs ?? validityDays * DAY_MS;
}

/** Only RSA keys encipher keys (TLS 1.2 RSA key exchange); all others just sign. */
export function leafKeyUsages(kind: KeyKind, terms?: CertificateTerms): readonly LeafKeyUsage[] {
  const family = kind === 'rsa' ? 'rsa' : kind.startsWith('ec:') ? 'ec' : 'others';
  if (terms !== undefined) return ABLE[family].filter((usage) => terms.keyUsages.includes(usage));
  return family === 'rsa' ? ['digitalSignature', 'keyEncipherment'] : ['digitalSignature'];
}

const SIGNING: readonly LeafKeyUsage[] = ['digitalSignature', 'contentCommitment'];

/**
 * The terms of a certificate for mail whose request says what its key is to be for (RFC 8823 §3.3): to
 * sign, to encrypt, or both. `asked`: numbers of the bits of its keyUsage.
 */
export function termsForMail(terms: CertificateTerms, asked: readonly number[]): CertificateTerms {
  const signs = SIGNING.some((usage) => asked.includes(KEY_USAGE[usage]));
  const encrypts = asked.some((bit) => !SIGNING.some((usage) => KEY_USAGE[usage] === bit));
  if (signs === encrypts) return terms;
  const keyUsages = terms.keyUsages.filter((usage) => SIGNING.includes(usage) === signs);
  return { ...terms, keyUsages };
}

/** In the order they are written. */
export function leafPurposes({ terms, purposes }: LeafPolicy): readonly (OidName | DottedOid)[] {
  return terms?.purposes ?? purposes ?? LEAF_PURPOSES;
}

/** DER of the subject with this common name, if it is to have one. */
export function leafSubject(
  { terms, needsEmptySubject }: LeafPolicy,
  commonName: string | undefined,
): Uint8Array {
  if (needsEmptySubject) return encodeName({});
  return encodeName({ ...terms?.subject, ...(commonName !== undefined && { commonName }) });
}

/**
 * The CN the CSR has, else the first DNS name that fits. Old clients and every list of certificates
 * show the CN, and some (older Java, LibreSSL) choke on an empty subject with its critical SAN; so
 * the subject stays empty only where no DNS name fits into 64 characters, or where a profile says so.
 * An IP address is never the CN: certbot takes every CN for a DNS name, and then cannot renew. A device
 * without a DNS name has its serial number there, by which RADIUS servers know it; a certificate for mail
 * the address.
 */
export function leafCommonName(
  policy: Pick<LeafPolicy, 'terms' | 'needsEmptySubject'>,
  requested: string | undefined,
  names: readonly Identifier[],
): string | undefined {
  if (policy.needsEmptySubject || policy.terms?.hasCommonName === false) return undefined;
  const fitting = fittingNames(names);
  return fitting.find((name) => name === requested) ?? fitting[0];
}

/** What the names of an order have for a common name. */
export function fittingNames(names: readonly Identifier[]): readonly string[] {
  const hosts = names
    .filter(({ type }) => type === 'dns' || type === 'email')
    .map(({ value }) => value);
  const serials = names.filter(isDevice).map((device) => partsOf(device).serial);
  // With a dot in it, some programs would take it for the name of a host.
  const devices = serials.filter((serial) => !serial.includes('.'));
  return (hosts.length > 0 ? hosts : devices).filter((text) => text.length <= MAX_NAME_PART);
}

/**
 * CRL and authority information access, as far as there are addresses for them. A certificate that
 * cannot be asked about says so, and then names no place to ask (RFC 9608 §3).
 */
export function pointers({ crlUrl, ocspUrl, issuerUrl, terms }: Partial<LeafPolicy>): Uint8Array[] {
  const isRevocable = terms?.isRevocable ?? true;
  const access = {
    ...(isRevocable && ocspUrl !== undefined && { ocsp: ocspUrl }),
    ...(issuerUrl !== undefined && { caIssuers: issuerUrl }),
  };
  return [
    ...(isRevocable ? [] : [noRevAvail()]),
    ...(isRevocable && crlUrl !== undefined ? [crlDistributionPoints(crlUrl)] : []),
    ...(Object.keys(access).length === 0 ? [] : [authorityInfoAccess(access)]),
  ];
}
