// How things stand, in the words in which operators search for it: for all who offer the choice, and
// need not load what searches.

export const CERTIFICATE_STATES = ['valid', 'expired', 'revoked'] as const;
export type CertificateState = (typeof CERTIFICATE_STATES)[number];

export const ACCOUNT_STATES = ['valid', 'deactivated', 'revoked'] as const;
export type AccountState = (typeof ACCOUNT_STATES)[number];
