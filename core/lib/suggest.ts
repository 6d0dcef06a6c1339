// "Did you mean …?" suggestions for mistyped keys, values, commands and options.
// Invariant: the first candidate wins a tie, so suggestions are stable.

/** Longer words are truncated, which bounds the work. */
const MAX_LENGTH = 64;

/** The closest candidate within an edit distance of a third of the word's length, if any. */
export function nearest(word: string, candidates: Iterable<string>): string | undefined {
  return closest(word, candidates)[0];
}

/** All candidates within that distance, the closest first. */
export function closest(word: string, candidates: Iterable<string>): readonly string[] {
  const typed = normalize(word);
  const maxDistance = Math.max(1, Math.floor(typed.length / 3));
  return [...candidates]
    .map((candidate) => ({ candidate, distance: editDistance(typed, normalize(candidate)) }))
    .filter(({ distance }) => distance <= maxDistance)
    .sort((a, b) => a.distance - b.distance)
    .map(({ candidate }) => candidate);
}

function normalize(word: string): string {
  return word.toLowerCase().replaceAll('-', '_').slice(0, MAX_LENGTH);
}

/** Counts insertions, deletions, substitutions and adjacent swaps (optimal string alignment). */
function editDistance(left: string, right: string): number {
  let beforeLast: readonly number[] = [];
  let last: readonly number[] = Array.from({ length: right.length + 1 }, (_, column) => column);
  for (let row = 1; row <= left.length; row++) {
    const current = [row];
    for (let column = 1; column <= right.length; column++) {
      const same = left[row - 1] === right[column - 1];
      let cost = Math.min(
        at(last, column) + 1,
        at(current, column - 1) + 1,
        at(last, column - 1) + (same ? 0 : 1),
      );
      const swapped = left[row - 1] === right[column - 2] && left[row - 2] === right[column - 1];
      if (row > 1 && column > 1 && swapped) cost = Math.min(cost, at(beforeLast, column - 2) + 1);
      current.push(cost);
    }
    beforeLast = last;
    last = current;
  }
  return at(last, right.length);
}

function at(row: readonly number[], column: number): number {
  return row[column] ?? Number.POSITIVE_INFINITY;
}
