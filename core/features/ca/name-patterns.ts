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

/** An escape, a class or one character, with its quantifier. */
const TOKEN = /(?:\\.|\[(?:\\.|[^\]\\])*\]?|.)(?:[*+?]|\{[\d,]+\})*/gsu;
/** A token that does not match exactly one character. */
const VARIABLE = /^[()]|(?<!^\\)[*+?}]$/;
/** Backreferences, word boundaries and escapes of several characters. */
const BEYOND_TOKENS = /\\[^\WdDsSwW]/;

export function matchesPattern(patterns: readonly string[], { type, value }: Identifier): boolean {
  const compiled = COMPILED.getOrInsertComputed(patterns, () => patterns.map(compile));
  return compiled.some((pattern) => pattern.type === type && pattern.expression.test(value));
}

/** False only if no pattern matches the name, whatever text replaces each `gap`. Compares only its two ends. */
export function mayMatchPattern(patterns: readonly string[], name: Identifier, gap: string) {
  const parts = name.value.split(gap).map((part) => [...part]);
  if (parts.length === 1) return matchesPattern(patterns, name);
  const prefix = `${name.type}:`;
  const fits = (tokens: readonly string[], characters: readonly string[]): boolean => {
    for (const [at, character] of characters.entries()) {
      const token = tokens[at] ?? '';
      if (VARIABLE.test(token)) break;
      if (!compile(prefix + token).expression.test(character)) return false;
    }
    return true;
  };
  return patterns.some((text) => {
    if (!text.startsWith(prefix)) return false;
    const tokens = (text.slice(prefix.length).match(TOKEN) ?? []).filter((t) => !/^[$^]/.test(t));
    if (BEYOND_TOKENS.test(text) || hasOuterAlternative(tokens)) return true;
    return fits(tokens, parts[0]!) && fits(tokens.toReversed(), parts.at(-1)!.toReversed());
  });
}

function hasOuterAlternative(tokens: readonly string[]): boolean {
  let depth = 0;
  return tokens.some(([first]) => {
    depth += Number(first === '(') - Number(first === ')');
    return first === '|' && depth === 0;
  });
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
