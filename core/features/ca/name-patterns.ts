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

/** An escape, a class, a repetition count, the start of a group, or one character. */
const TOKEN = /\\.|\[(?:\\.|[^\]\\])*\]?|\{[\d,]+\}|\(\?:|./gsu;
/** Lookarounds, backreferences and escapes of several characters. */
const BEYOND_TOKENS = /\(\?[^:]|\\[^\WdDsSwW]/;

/** Whether any of the patterns matches the name. */
export function matchesPattern(patterns: readonly string[], { type, value }: Identifier): boolean {
  const compiled = COMPILED.get(patterns) ?? patterns.map(compile);
  COMPILED.set(patterns, compiled);
  return compiled.some((pattern) => pattern.type === type && pattern.expression.test(value));
}

/** False only if no pattern matches the name, whatever text of `characters` replaces each `gap`. */
export function mayMatchPattern(
  patterns: readonly string[],
  { type, value }: Identifier,
  gap: string,
  characters: readonly string[],
): boolean {
  if (!value.includes(gap)) return matchesPattern(patterns, { type, value });
  // A token that can match within a gap may stay in front of it, or end it.
  const widen = (token: string): string => {
    if (/^[(){|*+?^$]/.test(token)) return token;
    const { expression } = compile(`${type}:${token}`);
    return characters.some((each) => expression.test(each)) ? `(?:${token}|\\0|(?=\\0))` : token;
  };
  const widened = patterns.map((text) => {
    return text.replace(/(?<=:).*/s, (rest) =>
      BEYOND_TOKENS.test(rest) ? '.*' : rest.replace(TOKEN, widen),
    );
  });
  return matchesPattern(widened, { type, value: value.replaceAll(gap, '\0') });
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
