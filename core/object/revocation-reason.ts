// Why a certificate is revoked (RFC 5280 §5.3.1): the names, and the codes a client or an operator
// may give. Invariant: codes are stored and signed, so none ever changes.

import type { Json } from '../lib/json.ts';

/**
 * 7 does not exist. 8 is removeFromCRL: on a whole list OpenSSL and others take it to mean that the
 * certificate is good.
 */
export const REVOCATION_REASONS = {
  unspecified: 0,
  keyCompromise: 1,
  cACompromise: 2,
  affiliationChanged: 3,
  superseded: 4,
  cessationOfOperation: 5,
  certificateHold: 6,
  privilegeWithdrawn: 9,
  aACompromise: 10,
} as const;

const CODES: ReadonlySet<Json | undefined> = new Set(Object.values(REVOCATION_REASONS));

/** As RFC 5280 calls it; undefined for a code that it does not have. */
export function reasonName(code: unknown): string | undefined {
  return Object.entries(REVOCATION_REASONS).find(([, each]) => each === code)?.[0];
}

/**
 * Fields of a line about a revocation, as people read them: with the name in place of the code, which
 * programs get. Lines of older versions have the code alone.
 */
export function withReasonName(fields: { readonly [name: string]: unknown }): typeof fields {
  const name = reasonName(fields['reason']);
  if (name === undefined) return fields;
  const { why: _, ...others } = fields;
  return { ...others, reason: name };
}

export function isRevocationReason(code: Json | undefined): code is number {
  return CODES.has(code);
}
