// The CA certificates that devices get: from `cacerts`, and in the listener's TLS handshake.
// Invariant: while a CA moves to a new root, a device that trusts only the old one can get both.

import { configuredId } from '../../../core/features/acme/orders/profile.ts';
import type { Policy } from '../../../core/features/acme/policy.ts';
import { issuingCa } from '../../../core/features/ca/policy.ts';
import type { Scope } from '../../../core/features/ca/profile.ts';
import { toBase64 } from '../../../core/lib/bytes.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import { parseCertificate } from '../../../io/pki/x509/certificate.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';

/**
 * The issuing certificate, the chains of all the CA's keys that still verify, and their roots
 * (RFC 7030 §4.1.3). Empty for the issuance log's own CA.
 */
export function caCertificates(policy: Policy, scope: Scope, nowMs: number): readonly Uint8Array[] {
  const ofProfile = policy.profiles?.get(scope.profile ?? '')?.terms.ca;
  const id = configuredId(policy, ofProfile ?? scope.ca ?? issuingCa(policy).id);
  // Among a CA's keys, the issuing one comes first.
  const keys = policy.cas.filter((each) => configuredId(policy, each.id) === id);
  const [issuing] = keys;
  if (!issuing?.chainPem) return [];
  const trusted = keys.filter(({ isRevoked, hasRetiredRoot, chainValidUntilMs, validUntilMs }) => {
    return !isRevoked && !hasRetiredRoot && nowMs < (chainValidUntilMs ?? validUntilMs);
  });
  const chains = trusted
    .filter((key) => key === issuing || key.chainPem !== key.rootPem)
    .flatMap(({ chainPem, alternate }) => [chainPem, alternate?.chainPem]);
  const roots = [issuing, ...trusted].flatMap((key) => [key.rootPem, key.alternate?.rootPem]);
  // strongSwan takes the last root for the main one.
  const pem = [...chains, ...[...new Set(roots)].reverse()].join('');
  const all = new Map(fromPem(pem).map(({ der }) => [toBase64(der), der]));
  return [...all.values()].filter((der) => nowMs < parseCertificate(der).notAfterMs);
}

/** After `ca switch-root`, the listener keeps the cross-signed chain, which leads to both roots. */
export function withCrossSignedChain(
  issuer: CertificateAuthority,
  nowMs: number,
): CertificateAuthority {
  const { alternate, chainPem } = issuer;
  const isUsable =
    alternate && alternate.expiresMs > nowMs && alternate.chainPem.startsWith(chainPem);
  return isUsable ? { ...issuer, chainPem: alternate.chainPem } : issuer;
}
