// Applies this node's revoked intermediates to the certificates that others present to it. OpenSSL
// alone would accept them, because their root is still trusted.

import { X509Certificate } from 'node:crypto';
import type { CertificateAuthority, OpenedCa } from './authority/ca.ts';

/** The certificates of the CAs' revoked keys. */
export function revokedIssuers(cas: readonly OpenedCa[]): readonly X509Certificate[] {
  return allKeys(cas)
    .flatMap(({ issuer, revocation }) =>
      revocation ? [revocation.certificate, issuer.certificate] : [],
    )
    .map(({ der }) => new X509Certificate(der));
}

/** Why these certificates must be rejected: a revoked key has signed one, or a root's CRL lists it. */
export function revokedChainError(
  chain: readonly X509Certificate[],
  cas: readonly OpenedCa[],
): string | undefined {
  const revoked =
    revokedIssuers(cas).find((issuer) => chain.some((each) => isSignedWith(each, issuer))) ??
    chain.find((each) => allKeys(cas).some((key) => isListedByRoot(each, key)));
  return (
    revoked &&
    `the chain depends on the revoked CA certificate ${revoked.serialNumber.toLowerCase()}`
  );
}

/** A client's certificate, and the parents that it sent. */
export function presentedChain(leaf: X509Certificate): readonly X509Certificate[] {
  const chain = new Set([leaf]);
  for (const { issuerCertificate } of chain) if (issuerCertificate) chain.add(issuerCertificate);
  return [...chain];
}

/** Whether a key of these CAs has signed the certificate, so that its serial number is ours. */
export function isOwnLeaf(leaf: X509Certificate, cas: readonly OpenedCa[]): boolean {
  return allKeys(cas).some(({ issuer }) =>
    isSignedWith(leaf, new X509Certificate(issuer.certificate.der)),
  );
}

/** Node.js cannot load every type of key, such as ML-DSA. TLS accepts no chain with such a key. */
function isSignedWith(certificate: X509Certificate, issuer: X509Certificate): boolean {
  try {
    return certificate.verify(issuer.publicKey);
  } catch {
    return false;
  }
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

function allKeys(cas: readonly OpenedCa[]): readonly CertificateAuthority[] {
  return cas.flatMap((ca) => [ca, ...ca.successors]);
}
