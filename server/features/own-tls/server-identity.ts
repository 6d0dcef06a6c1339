// The server's own TLS identity: the operator's certificate files, or a certificate that this CA
// issues to itself.

import { X509Certificate } from 'node:crypto';
import type { CertificateAuthority } from '../../ca/ca.ts';
import type { Config } from '../../config/config.ts';
import { fromFiles, type IdentitySource, requireUsable } from '../../http/tls.ts';
import { issueToServer, type OwnCertificate, placeholderIdentity } from './own-certificate.ts';

/**
 * The configured identity source. `issuing` returns the default CA or its latest successor. While
 * `isClockWrong`, the certificate in use stays, because a new one would have the wrong dates.
 */
export function identitySource(
  { tls, baseUrl, formerBaseUrls, ca }: Config,
  issuing: () => CertificateAuthority,
  issued: (own: OwnCertificate) => void = () => {},
  isClockWrong: () => boolean = () => false,
): IdentitySource {
  const { certFile, keyFile } = tls;
  if (certFile !== undefined && keyFile !== undefined) return fromFiles(certFile, keyFile);
  const { validityDays } = ca.find(({ isDefault }) => isDefault)!;
  return fromCa([baseUrl, ...formerBaseUrls], issuing, validityDays, issued, isClockWrong);
}

/**
 * Yields certificates from this CA. Issues a new one after two thirds of the lifetime, after the
 * clock was set back, after a revocation or recall, and when the CA's chain changes.
 */
function fromCa(
  baseUrls: readonly string[],
  issuing: () => CertificateAuthority,
  validityDays: number,
  issued: (own: OwnCertificate) => void,
  isClockWrong: () => boolean,
): IdentitySource {
  let beginsMs = 0;
  let renewAtMs = 0;
  let chainPem: string | undefined;
  return (nowMs, isWithdrawn = false) => {
    const authority = issuing();
    const isCurrent = chainPem === authority.chainPem && beginsMs <= nowMs && nowMs < renewAtMs;
    if (isCurrent && !isWithdrawn) return undefined;
    if (chainPem !== undefined && isClockWrong()) return undefined;
    if (authority.revocation !== undefined || authority.expiresMs <= nowMs) {
      const isStarting = chainPem === undefined;
      chainPem ??= authority.chainPem;
      return isStarting ? placeholderIdentity(nowMs) : undefined;
    }
    const identity = requireUsable(
      issueToServer(baseUrls, authority, validityDays, nowMs, issued),
      `a server certificate signed by ${authority.keyType}`,
      'set a certificate from another CA in [tls], or terminate TLS at a proxy and leave EST off',
    );
    const { validFrom, validTo } = new X509Certificate(identity.cert);
    const endsMs = Date.parse(validTo);
    beginsMs = Date.parse(validFrom);
    chainPem = authority.chainPem;
    // If it expires with the CA, renewing would not extend it.
    renewAtMs = endsMs < authority.expiresMs ? beginsMs + ((endsMs - beginsMs) * 2) / 3 : endsMs;
    return identity;
  };
}
