// Whether a certificate is revoked, of one certificate at a time: what an OCSP answer signs (RFC 6960
// §2.2), and what programs can read as it is.
// Invariant: nothing is called unknown before the members that may know it were asked.
// Never here: signing, who may know (everybody may).

import { formatTime } from '../lib/time.ts';
import {
  certificateSpec,
  issuedCertificate,
  registerMember,
  storedStatus,
} from '../object/records.ts';
import { REVOCATION_REASONS } from '../object/revocation-reason.ts';
import { answer, type Outcome } from '../web/answer.ts';
import { problem } from '../web/problem.ts';
import { askedCa } from './ca-certificates.ts';
import { revocationReason } from './compromise.ts';
import type { Call } from './request.ts';

/** GET /ca/{id}/status/{serial}. */
export function certificateStatus(call: Call): Outcome {
  const { tx, ids } = call;
  const ca = askedCa(call);
  // OpenSSL writes serial numbers in capitals.
  const certificate = issuedCertificate(tx, ids[1]!.toLowerCase());
  if (certificate === undefined || certificateSpec(certificate).ca !== ca.id) {
    throw problem('malformed', 'this certificate was not issued by this CA', { status: 404 });
  }
  const { notBeforeMs } = certificateSpec(certificate);
  const headers = { 'Cache-Control': 'no-cache' };
  if (storedStatus(certificate, 'status') !== 'revoked') {
    return answer(200, { headers, body: { status: 'good', since: formatTime(notBeforeMs) } });
  }
  // A peer that lies may say that a certificate is revoked, and not since when or why.
  const atMs = registerMember(certificate, 'revocation', 'atMs');
  const reason = Number(revocationReason(certificate));
  const isKnown = Object.values(REVOCATION_REASONS).some((one) => one === reason);
  return answer(200, {
    headers,
    body: {
      status: 'revoked',
      since: formatTime(typeof atMs === 'number' ? atMs : notBeforeMs),
      reason: isKnown ? reason : REVOCATION_REASONS.unspecified,
    },
  });
}
