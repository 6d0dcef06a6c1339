// The patterns in a profile's `allowed_identifiers`: a type of name, a colon and a regular expression.
// Invariant: a pattern matches whole values of its own type only.

import type { Identifier, IdentifierType } from '../../lib/names/identifier.ts';
import { IDENTITY_TYPES } from '../../lib/names/name-types.ts';

/** Whether any of the patterns matches the name. */
export function matchesPattern(patterns: readonly string[], { type, value }: Identifier): boolean {
  return expressionsFor(patterns, type).some((expression) => {
    return new RegExp(`^(?:${expression})$`, 'u').test(value);
  });
}

export function hasPatternFor(patterns: readonly string[], type: IdentifierType): boolean {
  return expressionsFor(patterns, type).length > 0;
}

/** Whether operators may issue identities by these patterns: common names, URIs or UPNs. */
export function allowsIdentities(patterns: readonly string[]): boolean {
  return IDENTITY_TYPES.some((type) => hasPatternFor(patterns, type));
}

function expressionsFor(patterns: readonly string[], type: IdentifierType): readonly string[] {
  const prefix = `${type}:`;
  return patterns
    .filter((text) => text.startsWith(prefix))
    .map((text) => text.slice(prefix.length));
}
