// The states that operators can filter by. They are in their own file so that the CLI and the web
// console can list them without loading the search code.

export const CERTIFICATE_STATES = ['valid', 'untrusted', 'expired', 'revoked'] as const;
/** `renewed` selects the valid certificates that lists show as renewed. */
export const CERTIFICATE_STATE_FILTERS = [...CERTIFICATE_STATES, 'renewed'] as const;

export const ACCOUNT_STATES = ['valid', 'deactivated', 'revoked'] as const;

export const ORDER_STATES = ['pending', 'ready', 'processing', 'valid', 'invalid'] as const;
export type OrderState = (typeof ORDER_STATES)[number];

/** Who asked for a certificate: an ACME client, an operator, either one, Akamu itself, or anyone. */
export const CERTIFICATE_SOURCES = ['acme', 'manual', 'users', 'server', 'all'] as const;

/** An unrenewed certificate is `overdue` near its expiry, then `missed` for `MISSED_DAYS` after it. */
export const RENEWAL_STATES = ['overdue', 'missed'] as const;
export type RenewalState = (typeof RENEWAL_STATES)[number];
export const MISSED_DAYS = 7;

/** The counts of a recall. A certificate can be both replaced and revoked. */
export const RECALL_PROGRESS = ['waiting', 'replaced', 'revoked'] as const;
export type RecallProgress = (typeof RECALL_PROGRESS)[number];
