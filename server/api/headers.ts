// The response headers that qualify an answer of the admin API.
// Invariant: the CLI loads this file, so it imports nothing.

/** Names the nodes whose records the answer may be missing. */
export const UNREACHABLE_HEADER = 'Akamu-Unreachable';
/** A sentence for the operator about a request that has succeeded. */
export const WARNING_HEADER = 'Akamu-Warning';
