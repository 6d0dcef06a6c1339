// The response header that names the nodes whose records an answer may be missing.
// Invariant: the CLI loads this file, so it imports nothing.

export const UNREACHABLE_HEADER = 'Akamu-Unreachable';
