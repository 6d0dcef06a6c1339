// The response headers that qualify an answer of the admin API, and the query for a dry run.
// Invariant: the CLI loads this file, so it imports nothing.

/** The URLs of the nodes whose records the answer may be missing. */
export const UNREACHABLE_HEADER = 'Akamu-Unreachable';
/** The names of the same nodes, each percent-encoded. */
export const UNREACHABLE_NAMES_HEADER = 'Akamu-Unreachable-Names';
/** A sentence for the operator about a request that has succeeded. */
export const WARNING_HEADER = 'Akamu-Warning';

/** Checks a caller's permission. The handler does not run, and a denial counts as a real one. */
export const DRY_RUN = 'trial=true';
