// Compares a whole value with what a reference model expects, so that no member goes unchecked.

/** Stands for a value that a model leaves open, or for its absence. */
export const ANYTHING: unique symbol = Symbol('anything');
/** Stands for any text that is not empty. */
export const SOME_TEXT = /./;

/**
 * Describes the first difference, as a path below `name`; undefined if there is none. A member that
 * is undefined counts as absent, and a regular expression stands for the texts that match it.
 */
export function difference(name: string, actual: unknown, expected: unknown): string | undefined {
  const found = compare(actual, expected);
  return found && name + found;
}

function compare(actual: unknown, expected: unknown): string | undefined {
  if (actual === expected || expected === ANYTHING) return undefined;
  if (expected instanceof RegExp) {
    if (typeof actual === 'string' && expected.test(actual)) return undefined;
  } else if (isObject(actual) && isObject(expected) && lengthOf(actual) === lengthOf(expected)) {
    for (const member in expected) {
      const found = compare(actual[member], expected[member]);
      if (found !== undefined) return `.${member}${found}`;
    }
    for (const member in actual) {
      if (!(member in expected) && actual[member] !== undefined)
        return `.${member}${compare(actual[member], undefined)}`;
    }
    return undefined;
  }
  return ` is ${show(actual)} instead of ${show(expected)}`;
}

function isObject(value: unknown): value is { readonly [member: string]: unknown } {
  return typeof value === 'object' && value !== null;
}

function lengthOf(value: object): number | undefined {
  return Array.isArray(value) ? value.length : undefined;
}

function show(value: unknown): string {
  if (value === undefined) return 'absent';
  return JSON.stringify(value, (_, each) => (each instanceof RegExp ? String(each) : each));
}
