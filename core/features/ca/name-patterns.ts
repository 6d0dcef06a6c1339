// The patterns in a profile's `allowed_identifiers`: a type of name, a colon and a regular expression.
// Invariant: a pattern matches whole values of its own type only.

import type { Identifier, IdentifierType } from '../../lib/names/identifier.ts';
import { IDENTITY_TYPES } from '../../lib/names/name-types.ts';

interface Pattern {
  readonly type: string;
  readonly expression: RegExp;
}

/** Each profile's patterns are compiled once. */
const COMPILED = new WeakMap<readonly string[], readonly Pattern[]>();

/** Whether any of the patterns matches the name. */
export function matchesPattern(patterns: readonly string[], { type, value }: Identifier): boolean {
  const compiled = COMPILED.get(patterns) ?? patterns.map(compile);
  COMPILED.set(patterns, compiled);
  return compiled.some((pattern) => pattern.type === type && pattern.expression.test(value));
}

export function hasPatternFor(patterns: readonly string[], type: IdentifierType): boolean {
  return patterns.some((text) => text.startsWith(`${type}:`));
}

/** Whether operators may issue identities by these patterns: common names, URIs or UPNs. */
export function allowsIdentities(patterns: readonly string[]): boolean {
  return IDENTITY_TYPES.some((type) => hasPatternFor(patterns, type));
}

function compile(text: string): Pattern {
  const colon = text.indexOf(':');
  return {
    type: text.slice(0, colon),
    expression: new RegExp(`^(?:${text.slice(colon + 1)})$`, 'u'),
  };
}
