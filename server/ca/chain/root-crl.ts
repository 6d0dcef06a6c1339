// The root's CRL. It is created with the root, the only time that the root key is sure to be
// available, and lasts as long, because verifiers that check the whole chain reject everything once
// it expires. It is stored in the certificate file so that it travels with the CA.
// Invariant: each CRL has a higher number than the previous one.
// Never here: reading it (parent-crl.ts), or CRLs of leaves (revocation/crl-source.ts).

import { CRL_LABEL } from '../../../core/lib/pem.ts';
import { CLOCK_GRACE_MS } from '../../../core/lib/time.ts';
import { buildCrl, type RevokedEntry } from '../../../io/pki/x509/crl.ts';
import type { RevocationList } from '../../../io/pki/x509/crl-reader.ts';
import type { Issuer } from '../../../io/pki/x509/issuer.ts';
import { floorToSecond } from '../profile.ts';

export { CRL_LABEL };

/** The root's next CRL, as DER. */
export function signRootCrl(
  root: Issuer,
  nowMs: number,
  lastNumber = 0n,
  revoked: readonly RevokedEntry[] = [],
): Uint8Array {
  const seconds = BigInt(Math.floor(nowMs / 1000));
  const next = lastNumber + 1n;
  return buildCrl({
    issuer: root,
    number: next > seconds ? next : seconds,
    thisUpdateMs: floorToSecond(nowMs - CLOCK_GRACE_MS),
    nextUpdateMs: root.certificate.notAfterMs,
    revoked,
  });
}

export function newestFirst<Crl extends RevocationList>(crls: readonly Crl[]): readonly Crl[] {
  return crls.toSorted((a, b) => Number(b.number - a.number) || b.thisUpdateMs - a.thisUpdateMs);
}
