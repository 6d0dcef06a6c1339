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

/**
 * The types of identity that operators may issue by these patterns. On its own, an `email:` pattern only
 * narrows S/MIME certificates, so it counts here only beside one of the others.
 */
export function identityTypesOf(patterns: readonly string[]): readonly IdentifierType[] {
  const types = IDENTITY_TYPES.filter((type) => hasPatternFor(patterns, type));
  return types.length > 0 && hasPatternFor(patterns, 'email') ? [...types, 'email'] : types;
}

function expressionsFor(patterns: readonly string[], type: IdentifierType): readonly string[] {
  const prefix = `${type}:`;
  return patterns.filter((text) => text.startsWith(prefix)).map((text) => text.slice(prefix.length));
}
