// The revocation status of a single certificate, as public JSON. OCSP responses sign the same
// information (RFC 6960 §2.2).
// Invariant: a certificate is reported as unknown only after syncing with every member, and never
// as good once this node knows that its issuer's key is compromised.

import { registerMember } from '../../../crdt/fields.ts';
import type { Draft } from '../../../crdt/record.ts';
import { isRevocationReason } from '../../../lib/revocation-reason.ts';
import { formatTime } from '../../../lib/time.ts';
import { REVOCATION_REASONS } from '../../../lib/x509.ts';
import { idsOf } from '../../ca/policy.ts';
import type { Policy } from '../policy.ts';
import { certificateSpec, issuedCertificate } from '../records/records.ts';
import {
  REVOKED_SERIAL,
  revocationBy,
  serialKeys,
  showsRevocation,
} from '../records/revoked-serial.ts';
import type { Revocation } from '../records/serial-entry.ts';
import type { Call } from '../request.ts';
import { answer, type Outcome } from '../web/answer.ts';
import { malformed } from '../web/problem.ts';
import { requestedCa } from './ca-certificates.ts';
import { revocationReason } from './compromise.ts';

/** GET /ca/{id}/status/{serial}. */
export function certificateStatus(call: Call): Outcome {
  const { tx, policy, ids } = call;
  const ca = requestedCa(call);
  // OpenSSL prints serial numbers in upper case.
  const serial = ids[1]!.toLowerCase();
  tx.need(serialKeys(serial));
  const stored = issuedCertificate(tx, serial);
  const certificate = stored && idsOf(ca).includes(certificateSpec(stored).ca) ? stored : undefined;
  const spec = certificate && certificateSpec(certificate);
  const own = showsRevocation(certificate)
    ? revocationOf(certificate!)
    : revocationBy(idsOf(ca), tx.get(REVOKED_SERIAL.name, serial));
  const revocation = own ?? (certificate && issuerRevocation(policy, ca.id));
  const expires = formatTime(spec?.notAfterMs ?? ca.validUntilMs);
  const headers = { 'Cache-Control': 'no-cache' };
  if (revocation !== undefined) {
    const { atMs, reason } = revocation;
    const body = { status: 'revoked', since: formatTime(atMs), reason, expires };
    return answer(200, { headers, body });
  }
  if (spec === undefined)
    throw malformed('this certificate is unknown', { status: 404, syncWith: 'all' });
  const body = { status: 'good', since: formatTime(spec.notBeforeMs), expires };
  return answer(200, { headers, body });
}

/** A damaged row may lack the time or have an invalid reason. Neither may hide the revocation. */
export function revocationOf(certificate: Draft): Revocation {
  const atMs = registerMember(certificate, 'revocation', 'atMs');
  const reason = revocationReason(certificate);
  return {
    atMs: typeof atMs === 'number' ? atMs : certificateSpec(certificate).notBeforeMs,
    reason: isRevocationReason(reason) ? reason : REVOCATION_REASONS.unspecified,
  };
}

/** RFC 6960 §2.7. To a leaf, the `keyCompromise` of its issuer is a `cACompromise`. */
function issuerRevocation({ issuers }: Policy, id: string): Revocation | undefined {
  const compromise = issuers?.find((issuer) => issuer.id === id)?.compromise;
  if (compromise === undefined) return undefined;
  const { atMs, reason } = compromise;
  const { keyCompromise, cACompromise } = REVOCATION_REASONS;
  const isKept = isRevocationReason(reason) && reason !== keyCompromise;
  return { atMs, reason: isKept ? reason : cACompromise };
}
