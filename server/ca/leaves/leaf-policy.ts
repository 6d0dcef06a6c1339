// The contents of a leaf besides its names and key: the CA's defaults, or the terms of the order's
// profile.
// Invariant: terms override the configuration, because an order's terms are the same on all nodes.

import type {
  CertificateTerms,
  IssueRequest,
  LeafKeyUsage,
} from '../../../core/features/ca/issuance.ts';
import { isDevice, splitDeviceName } from '../../../core/lib/names/device.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { canonicalIp } from '../../../core/lib/names/ip-address.ts';
import { isAltName } from '../../../core/lib/names/name-types.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { DottedOid } from '../../../core/lib/x509.ts';
import { parseCertificate } from '../../../io/pki/x509/certificate.ts';
import {
  authorityInfoAccess,
  certificatePolicies,
  crlDistributionPoints,
  KEY_USAGE,
  noRevAvail,
} from '../../../io/pki/x509/extensions.ts';
import { encodeName, MAX_NAME_PART } from '../../../io/pki/x509/name.ts';
import type { OidName } from '../../../io/pki/x509/oids.ts';
import type { KeyKind } from '../../../io/pki/x509/public-key.ts';

/** URLs for checking a certificate's revocation status and fetching its issuer. */
export interface Addresses {
  readonly crlUrl?: string;
  readonly ocspUrl?: string;
  /** Where the issuing certificate can be fetched. */
  readonly issuerUrl?: string;
}

export interface LeafPolicy extends Addresses {
  readonly validityDays: number;
  /** The subset of LEAF_PURPOSES that the chain allows; all of them if absent. */
  readonly purposes?: readonly OidName[];
  /** The chain constrains subjects, which an empty one always satisfies (RFC 5280 §4.2.1.10). */
  readonly needsEmptySubject?: boolean;
  /** The certificate policies that the chain requires. */
  readonly policies?: readonly DottedOid[] | undefined;
  /** The terms of the order's profile. */
  readonly terms?: CertificateTerms;
  /** The DER subject that a renewal keeps. */
  readonly keptSubject?: Uint8Array;
}

export type LeafNames = Pick<IssueRequest, 'identifiers' | 'commonName'>;

/** For a request without terms. A new ACME order always has terms. */
export const LEAF_PURPOSES = ['serverAuth', 'clientAuth'] as const;

/** The usages that each key family supports (RFC 3279 §2.3.1, RFC 5480 §3, RFC 9295, RFC 9881). */
const ABLE: { readonly [family in 'rsa' | 'ec' | 'others']: readonly LeafKeyUsage[] } = {
  rsa: ['digitalSignature', 'contentCommitment', 'keyEncipherment', 'dataEncipherment'],
  ec: ['digitalSignature', 'contentCommitment', 'keyAgreement'],
  others: ['digitalSignature', 'contentCommitment'],
};

/** The CA's policy with what one request overrides. */
export function policyFor(
  policy: LeafPolicy,
  terms: CertificateTerms | undefined,
  subjectFrom: IssueRequest['subjectFrom'],
): LeafPolicy {
  const old = subjectFrom && parseCertificate(Buffer.from(subjectFrom, 'base64'));
  return { ...policy, ...(terms && { terms }), ...(old && { keptSubject: old.subject }) };
}

export function validityMsOf({ terms, validityDays }: LeafPolicy): number {
  return terms?.validityMs ?? validityDays * DAY_MS;
}

/** Only RSA keys encipher keys (TLS 1.2 RSA key exchange); all others just sign. */
export function leafKeyUsages(
  kind: KeyKind,
  terms?: Pick<CertificateTerms, 'keyUsages'>,
): readonly LeafKeyUsage[] {
  const family = kind === 'rsa' ? 'rsa' : kind.startsWith('ec:') ? 'ec' : 'others';
  if (terms !== undefined) return ABLE[family].filter((usage) => terms.keyUsages.includes(usage));
  return family === 'rsa' ? ['digitalSignature', 'keyEncipherment'] : ['digitalSignature'];
}

const SIGNING: readonly LeafKeyUsage[] = ['digitalSignature', 'contentCommitment'];

/**
 * The terms for an S/MIME certificate whose CSR asks for signing, encryption or both (RFC 8823
 * §3.3). `requested` holds the bit numbers of the CSR's keyUsage.
 */
export function termsForMail(
  terms: CertificateTerms,
  requested: readonly number[],
): CertificateTerms {
  const signs = SIGNING.some((usage) => requested.includes(KEY_USAGE[usage]));
  const encrypts = requested.some((bit) => !SIGNING.some((usage) => KEY_USAGE[usage] === bit));
  if (signs === encrypts) return terms;
  const keyUsages = terms.keyUsages.filter((usage) => SIGNING.includes(usage) === signs);
  return { ...terms, keyUsages };
}

/** The extended key usages, in encoding order. */
export function leafPurposes({ terms, purposes }: LeafPolicy): readonly (OidName | DottedOid)[] {
  return terms?.purposes ?? purposes ?? LEAF_PURPOSES;
}

/** The DER subject, with this common name if the leaf gets one. */
export function leafSubject(
  { terms, needsEmptySubject, keptSubject }: LeafPolicy,
  commonName: string | undefined,
): Uint8Array {
  if (needsEmptySubject) return encodeName({});
  if (keptSubject !== undefined) return keptSubject;
  return encodeName({ ...terms?.subject, ...(commonName !== undefined && { commonName }) });
}

/**
 * The CSR's CN, or else the first DNS name that fits. Old clients and certificate lists show the
 * CN, and some (older Java, LibreSSL) fail on an empty subject with a critical SAN. So the subject
 * is empty only if no DNS name fits in 64 characters or the profile says so. An IP address is never
 * the CN: certbot treats every CN as a DNS name and then cannot renew. A device without a DNS name
 * gets its serial number, by which RADIUS servers identify it; an S/MIME certificate gets the email
 * address. The CN of a manual request takes precedence, and can be an IP address or any text.
 */
export function leafCommonName(
  policy: Pick<LeafPolicy, 'terms' | 'needsEmptySubject'>,
  { identifiers, commonName }: LeafNames,
  csrName?: string,
): string | undefined {
  if (policy.needsEmptySubject || policy.terms?.hasCommonName === false) return undefined;
  const fitting = commonNameCandidates(identifiers);
  const own = identifiers.find((name) => !isAltName(name));
  return own?.value ?? commonName ?? fitting.find((name) => name === csrName) ?? fitting[0];
}

/** Whether text differs from a name only in case, a trailing dot or the notation of an IP address. */
export function isSpellingOf(text: string, { value }: Identifier): boolean {
  const plain = canonicalIp(text) ?? text.toLowerCase().replace(/\.$/, '');
  return /^[!-~]+$/.test(text) && plain === value.toLowerCase();
}

/** The names in an order that can serve as the common name. */
export function commonNameCandidates(names: readonly Identifier[]): readonly string[] {
  const hosts = names
    .filter(({ type }) => type === 'dns' || type === 'email')
    .map(({ value }) => value);
  const serials = names.filter(isDevice).map((device) => splitDeviceName(device).serial);
  // Some programs would mistake a serial number with a dot for a host name.
  const devices = serials.filter((serial) => !serial.includes('.'));
  return (hosts.length > 0 ? hosts : devices).filter((text) => text.length <= MAX_NAME_PART);
}

/** The certificatePolicies extension, if the chain requires one. */
export function policyClaims({ policies = [] }: Pick<LeafPolicy, 'policies'>): Uint8Array[] {
  return policies.length === 0 ? [] : [certificatePolicies(...policies)];
}

/**
 * The CRL distribution point and AIA extensions, where URLs are configured. A certificate without
 * revocation information gets noRevAvail and no CRL or OCSP URL (RFC 9608 §3).
 */
export function urlExtensions({
  crlUrl,
  ocspUrl,
  issuerUrl,
  terms,
}: Partial<LeafPolicy>): Uint8Array[] {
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
