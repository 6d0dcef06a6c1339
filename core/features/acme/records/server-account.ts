// What takes the place of an account in certificates that have no ACME order. No account has these IDs.

/** The server's own certificates. */
export const SERVER = 'server';
/** Certificates that an operator issued manually. */
export const MANUAL = 'manual';
