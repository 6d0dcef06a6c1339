// Describes whether and how an operator can log in, for the CLI and the console.

import { formatDate, formatSecond } from '../../../io/printable.ts';
import type { Operator } from './schemas.ts';

const FINGERPRINT_DIGITS = 16;

export function loginStatus(operator: Operator, nowMs: number) {
  const { status, isLocked, hasLostRole, tokenExpiresMs, hasCertificate } = operator;
  if (isLocked) return 'locked';
  if (status !== 'active') return status;
  if (hasLostRole) return 'no access';
  // A client certificate outlasts the token.
  return (tokenExpiresMs ?? Infinity) <= nowMs && !hasCertificate ? 'expired' : status;
}

export function loginMethods(operator: Operator, nowMs: number): readonly string[] {
  const { status, tokenExpiresMs: endMs, certificateFingerprint } = operator;
  if (operator.ssoIssuer !== undefined) {
    const { lastLogin } = operator;
    const time = lastLogin ? [`last login ${formatSecond(lastLogin.atMs)}`] : [];
    return [...ssoIdentity(operator), ...time, ...roleReasons(operator)];
  }
  if (status !== 'active') return [];
  const expiry = endMs
    ? `${endMs > nowMs ? 'expires' : 'expired'} ${formatDate(endMs)}`
    : 'never expires';
  const fingerprint = certificateFingerprint?.slice(0, FINGERPRINT_DIGITS);
  return [`token, ${expiry}`, ...(fingerprint ? [`client certificate ${fingerprint}`] : [])];
}

/** Who the provider says that a person is. */
export function ssoIdentity({ ssoIssuer, lastLogin }: Operator): readonly string[] {
  const provider = `single sign-on, ${ssoIssuer}`;
  if (lastLogin === undefined) return [provider];
  const { subject, stableId, address } = lastLogin;
  return [
    provider,
    address === undefined ? 'no verified address' : `verified as ${address}`,
    `subject ${subject}`,
    ...(stableId === undefined ? [] : [`stable ID ${stableId}`]),
  ];
}

export function roleReasons({ lastLogin, hasLostRole }: Operator): readonly string[] {
  if (lastLogin === undefined) return [];
  const { claim, values } = lastLogin;
  if (values.length === 0) return ['denied at the last login'];
  const withdrawn = hasLostRole ? ['the settings no longer give this role'] : [];
  return [`role from ${claim}: ${values.join(', ')}`, ...withdrawn];
}
