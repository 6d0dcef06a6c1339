// X.509 terms (RFC 5280) that the core and the encoders in io/pki share.

/** An object identifier such as `1.3.6.1.5.5.7.3.1`. */
export type DottedOid = `${number}.${string}`;

/** Attributes of a subject (RFC 5280 appendix A.1), in the order they are written. */
export const SUBJECT_PARTS = [
  'country',
  'state',
  'locality',
  'organization',
  'organizationalUnit',
] as const;
export type SubjectPart = (typeof SUBJECT_PARTS)[number];

/**
 * Revocation reasons (RFC 5280 §5.3.1). The codes are stored and signed, so they never change.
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
