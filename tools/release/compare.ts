// Compares what this build shows with what a release showed.

import { isJsonObject, type Json } from '../../core/lib/json.ts';

/** The JSON members whose values change with time. */
const VOLATILE = /^(?:next|more|now|expired|waiting|pending|left|open)$|^last|[aA]go/;
const MAX_SHOWN = 10;

/** The released values that `current` lacks, each with its path. It may add members and items. */
export function lostValues(
  released: Json,
  current: Json | undefined,
  path = '',
): readonly string[] {
  if (Array.isArray(released) && Array.isArray(current)) {
    return released
      .filter((item) => !current.some((other) => lostValues(item, other).length === 0))
      .map((item) => `${path}[] = ${JSON.stringify(item)}`);
  }
  if (isJsonObject(released) && isJsonObject(current)) {
    return Object.entries(released)
      .filter(([name]) => !VOLATILE.test(name))
      .flatMap(([name, value]) => lostValues(value!, current[name], `${path}.${name}`));
  }
  return released === current ? [] : [`${path} = ${JSON.stringify(released)}`];
}

/** Throws unless both have the same lines in any order, and none is repeated. */
export function requireSameLines(released: readonly string[], current: readonly string[]): void {
  requireNone(
    'missing',
    released.filter((line) => !current.includes(line)),
  );
  requireNone(
    'unexpected',
    current.filter((line, index) => !released.includes(line) || current.indexOf(line) < index),
  );
}

/** Throws with the first few differences, if there are any. */
export function requireNone(adjective: string, differences: readonly string[]): void {
  if (differences.length === 0) return;
  const shown = differences.slice(0, MAX_SHOWN).join('; ');
  throw new Error(`${differences.length} ${adjective}: ${shown}`);
}
