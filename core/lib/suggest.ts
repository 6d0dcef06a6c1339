// "Did you mean …?" suggestions for mistyped keys, values, commands and options.
// Invariant: the first candidate wins a tie, so suggestions are stable.

import leven from 'leven';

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

/** Swapped letters are one typo. As two edits, they would cost a short word its suggestion. */
function editDistance(left: string, right: string): number {
  const distance = leven(left, right);
  return distance === 2 && sortedLetters(left) === sortedLetters(right) ? 1 : distance;
}

function sortedLetters(word: string): string {
  return [...word].sort().join('');
}
