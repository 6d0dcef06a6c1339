// Describes the ways in which an operator can log in, for the CLI and the console.

import { formatDate } from '../../../io/printable.ts';
import type { Operator } from './schemas.ts';

const FINGERPRINT_DIGITS = 16;

/** A server of an earlier release sends neither an expiry nor a fingerprint. */
export function loginMethods(operator: Operator, nowMs: number): readonly string[] {
  const { status, tokenExpiresMs: endMs, hasCertificate, certificateFingerprint } = operator;
  if (status !== 'active') return [];
  if (operator.ssoIssuer !== undefined) return [`single sign-on, ${operator.ssoIssuer}`];
  const expiry = endMs
    ? `${endMs > nowMs ? 'expires' : 'expired'} ${formatDate(endMs)}`
    : 'never expires';
  const fingerprint = certificateFingerprint?.slice(0, FINGERPRINT_DIGITS) ?? '(mTLS)';
  return [`token, ${expiry}`, ...(hasCertificate ? [`client certificate ${fingerprint}`] : [])];
}
