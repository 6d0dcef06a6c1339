// Lists every way in which the sources of a value can be set, for tests of which one wins.

/**
 * Every list that takes at most one of the alternatives of each source, in the order of `sources`.
 * So if the sources are in order of precedence, the first element of a list is the one that wins.
 */
export function combinations<T>(sources: readonly (readonly T[])[]): readonly (readonly T[])[] {
  return sources.reduce<readonly (readonly T[])[]>(
    (lists, alternatives) =>
      lists.flatMap((list) => [list, ...alternatives.map((each) => [...list, each])]),
    [[]],
  );
}

/** Every subset, in the order of `sources`. */
export function subsets<T>(sources: readonly T[]): readonly (readonly T[])[] {
  return combinations(sources.map((each) => [each]));
}
