// Finds test files and decides which of them a command runs.
// Invariant: the list comes from the sources, so a stale file in dist/ never runs.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const FOLDERS = ['bench', 'core', 'io', 'server', 'sim'];

export const SELECTIONS = ['quick', 'all', 'laws'] as const;
export type Selection = (typeof SELECTIONS)[number];

const IS_SELECTED: { readonly [S in Selection]: (file: string) => boolean } = {
  quick: (file) => !isSlow(file),
  all: () => true,
  laws: (file) =>
    /^core\/(?:record|replica)\//.test(file) && readFileSync(file, 'utf8').includes('fast-check'),
};

/** The test files below the working directory that match any pattern; all, if there is none. */
export function findTests(patterns: readonly RegExp[]): readonly string[] {
  const files = FOLDERS.filter((folder) => existsSync(folder)).flatMap((folder) => {
    const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
    return names.filter((name) => name.endsWith('.test.ts')).map((name) => join(folder, name));
  });
  if (patterns.length === 0) return files.sort();
  const matches = (file: string): boolean =>
    patterns.some((pattern) => pattern.test(file) || pattern.test(file.replace(/ts$/, 'js')));
  return files.filter(matches).sort();
}

export function isSelected(selection: Selection, file: string): boolean {
  return IS_SELECTED[selection](file);
}

export function isSlow(file: string): boolean {
  return file.endsWith('.slow.test.ts');
}

export function compiledPath(file: string): string {
  return join('dist', file.replace(/ts$/, 'js'));
}
