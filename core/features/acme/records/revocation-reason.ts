// Revocation reasons (RFC 5280 §5.3.1): the names and codes that a client or an operator may give.
// Invariant: the codes are stored and signed, so they never change.

import type { Json } from '../../../lib/json.ts';

/**
 * 7 is unassigned. 8 (removeFromCRL) is omitted: in a full CRL, OpenSSL and others take it to mean
 * that the certificate is good.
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

/** The RFC 5280 name of a code; undefined if it is not one of these. */
export function reasonName(code: unknown): string | undefined {
  return Object.entries(REVOCATION_REASONS).find(([, each]) => each === code)?.[0];
}

/**
 * The fields of a revocation's audit line for display, with the reason's name instead of its code.
 * Lines from older versions have only the code.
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
