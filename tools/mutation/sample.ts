// Picks the mutants to score. A site's rank depends on the seed and its code, and not on its line,
// so one seed picks mostly the same mutants before and after a change.

import { createHash } from 'node:crypto';
import type { Site } from './instrument.ts';

/** Whether a site is in one of these paths: folders, files or `file:line`. None means anywhere. */
export function isWithin(
  { file, line }: Pick<Site, 'file' | 'line'>,
  paths: readonly string[],
): boolean {
  const matches = (path: string): boolean =>
    path === file || path === `${file}:${line}` || file.startsWith(path.replace(/\/?$/, '/'));
  return paths.length === 0 || paths.some(matches);
}

/** Returns up to `size` of `candidates`, which are indexes of `sites`, in source order. */
export function sample(
  sites: readonly Site[],
  candidates: readonly number[],
  seed: number,
  size: number,
): readonly number[] {
  const repeats = new Map<string, number>();
  const ranked = candidates.map((index) => {
    const { file, mutation, code } = sites[index]!;
    const key = `${seed} ${file} ${mutation} ${code}`;
    repeats.set(key, (repeats.get(key) ?? 0) + 1);
    const digest = createHash('sha256')
      .update(`${repeats.get(key)} ${key}`)
      .digest();
    return { index, rank: digest.readUIntBE(0, 6) };
  });
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .slice(0, size)
    .map(({ index }) => index)
    .sort((a, b) => a - b);
}
