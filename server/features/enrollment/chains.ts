// The CA certificates that devices get: from `cacerts`, and in the listener's TLS handshake.
// Invariant: while a CA moves to a new root, a device that trusts only the old one can get both.

import { configuredId } from '../../../core/features/acme/orders/profile.ts';
import type { Policy } from '../../../core/features/acme/policy.ts';
import { issuingCa } from '../../../core/features/ca/policy.ts';
import type { Scope } from '../../../core/features/ca/profile.ts';
import { toBase64 } from '../../../core/lib/bytes.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import type { CertificateAuthority } from '../ca/authority/ca.ts';

/** The issuing certificate, its chains and their roots. Empty for the issuance log's own CA. */
export function caCertificates(policy: Policy, scope: Scope): readonly Uint8Array[] {
  const ofProfile = policy.profiles?.get(scope.profile ?? '')?.terms.ca;
  const id = configuredId(policy, ofProfile ?? scope.ca ?? issuingCa(policy).id);
  // Among a CA's keys, the issuing one comes first.
  const ca = policy.cas.find((each) => configuredId(policy, each.id) === id);
  if (!ca?.chainPem) return [];
  // strongSwan takes the last root for the main one.
  const pem = [ca.chainPem, ca.alternate?.chainPem, ca.alternate?.rootPem, ca.rootPem].join('');
  return [...new Map(fromPem(pem).map(({ der }) => [toBase64(der), der])).values()];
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
