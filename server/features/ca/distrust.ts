// Applies this node's revoked intermediates to the certificates that others present to it. OpenSSL
// alone would accept them, because their root is still trusted.

import { constants, X509Certificate } from 'node:crypto';
import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import { type Certificate, parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import { isSignedWithKeyOf } from '../../../io/pki/x509/signed-by.ts';
import type { CertificateAuthority, OpenedCa } from '../../ca/ca.ts';
import { keyHash } from '../../ca/history/derive.ts';
import { type KnownIssuer, uniqueCertificates } from '../../ca/history/key-history.ts';

type IssuerCertificates = Pick<KnownIssuer, 'id' | 'certificates'>;
type PresentedCertificate = Certificate | X509Certificate;

/** The certificates of revoked and withdrawn keys, also of subordinate CAs, and of retired roots. */
export function revokedIssuers(cas: readonly OpenedCa[]): readonly Certificate[] {
  const histories = cas.flatMap(({ history }) => history ?? []);
  const held = cas.flatMap(withSuccessors);
  const revoked = [
    ...held.flatMap(({ revocation }) => revocation?.certificate ?? []),
    ...histories.flatMap(({ retiredRoots }) => retiredRoots),
    ...histories
      .flatMap(({ issuers }) => issuers.filter(({ status }) => status !== 'trusted'))
      .flatMap(({ certificates }) => certificates),
    ...histories
      .flatMap(({ subordinates }) => subordinates.filter(({ isKeyRevoked }) => isKeyRevoked))
      .map(({ certificate }) => certificate),
  ];
  // A revoked cross-certificate has the key of a root that is still in use.
  const inUse = held.flatMap(({ revocation, spkiHashes }) => (revocation ? [] : [...spkiHashes]));
  return uniqueCertificates(revoked).filter((each) => !inUse.includes(keyHash(each)));
}

/** Why these certificates must be rejected: a revoked key has signed one, or a root's CRL lists it. */
export function revokedChainError(
  chain: readonly X509Certificate[],
  cas: readonly OpenedCa[],
): string | undefined {
  const parsed = chain.map(fromTls);
  const signer = revokedIssuers(cas).find((issuer) =>
    parsed.some((each) => isSignedWithKeyOf(each, issuer)),
  );
  const keys = cas.flatMap(withSuccessors);
  const listed = chain.find((each) => keys.some((key) => isListedByRoot(each, key)));
  const serial = signer?.serial ?? listed?.serialNumber.toLowerCase();
  return serial && `the chain depends on the revoked CA certificate ${serial}`;
}

/** For TLS servers that check `presentedChain`, because a resumed session has only the leaf. */
export const NO_RESUMPTION = { secureOptions: constants.SSL_OP_NO_TICKET };

/** A peer's certificate, and the parents that it sent. A root may be its own issuer. */
export function presentedChain<T extends { issuerCertificate?: T | undefined }>(leaf: T): T[] {
  const chain = new Set([leaf]);
  for (const { issuerCertificate } of chain) if (issuerCertificate) chain.add(issuerCertificate);
  return [...chain];
}

/** Whether a key of these CAs has signed the certificate, so that its serial number is ours. */
export function isOwnLeaf(leaf: X509Certificate, cas: readonly OpenedCa[]): boolean {
  const parsed = fromTls(leaf);
  return allIssuers(cas).some((issuer) => hasSigned(issuer, parsed));
}

/** The IDs of the issuers that did not sign it. They may have used the same serial number. */
export function otherIssuers(leaf: X509Certificate, cas: readonly OpenedCa[]): readonly string[] {
  const parsed = fromTls(leaf);
  return allIssuers(cas)
    .filter((issuer) => !hasSigned(issuer, parsed))
    .map(({ id }) => id);
}

/** `issuers` have revoked its serial number. An unknown one counts, as a CA's ID can change. */
export function isRevokedBy(
  issuers: readonly string[],
  leaf: X509Certificate,
  cas: readonly OpenedCa[],
): boolean {
  return issuers.some((id) => !otherIssuers(leaf, cas).includes(id));
}

/** Includes those whose keys this node does not have. */
function allIssuers(cas: readonly OpenedCa[]): readonly IssuerCertificates[] {
  const held = cas
    .flatMap(withSuccessors)
    .map(({ id, issuer }) => ({ id, certificates: [issuer.certificate] }));
  const absent = cas
    .flatMap(({ history }) => history?.issuers ?? [])
    .filter(
      ({ id, certificates }) => certificates.length > 0 && held.every((each) => each.id !== id),
    );
  return [...held, ...absent];
}

function hasSigned({ certificates }: IssuerCertificates, leaf: PresentedCertificate): boolean {
  return certificates.some((issuer) => isSignedWithKeyOf(leaf, issuer));
}

/** The admin listener admits a pinned certificate from any issuer, even one that our parser refuses. */
function fromTls(certificate: X509Certificate): PresentedCertificate {
  return unlessMalformed(() => parseCertificate(certificate.raw)) ?? certificate;
}

/** A root can also revoke CAs that this node does not run. */
function isListedByRoot(
  certificate: X509Certificate,
  { rootRevoked, rootPem, alternate }: CertificateAuthority,
): boolean {
  const serial = certificate.serialNumber.toLowerCase();
  if (!rootRevoked.some((entry) => entry.serial === serial)) return false;
  return [rootPem, alternate?.rootPem].some(
    (pem) => pem && certificate.checkIssued(new X509Certificate(pem)),
  );
}
