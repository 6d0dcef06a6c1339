// Finds test files and decides which of them a command runs.

import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const NOT_SOURCE = /^(?:\..*|node_modules|dist(?:-.*)?|data|coverage)$/;

export const SELECTIONS = ['quick', 'all', 'laws'] as const;
export type Selection = (typeof SELECTIONS)[number];

const IS_SELECTED: { readonly [S in Selection]: (file: string) => boolean } = {
  quick: (file) => !file.endsWith('.slow.test.ts'),
  all: () => true,
  laws: isLawFile,
};

export interface Chosen {
  readonly files: readonly string[];
  /** Files that match the patterns but are not part of the selection. */
  readonly leftOut: readonly string[];
}

/**
 * The selection's test files below the working directory; with patterns, only those that match one.
 * Throws for a pattern that selects nothing, so that a typo or a renamed file is noticed.
 */
export function chooseTests(selection: Selection, patterns: readonly string[]): Chosen {
  const matching = findTests()
    .toSorted()
    .filter((file) => {
      return patterns.length === 0 || patterns.some((pattern) => matches(pattern, file));
    });
  const files = matching.filter(IS_SELECTED[selection]);
  const leftOut = matching.filter((file) => !files.includes(file));
  for (const pattern of patterns) {
    if (files.some((file) => matches(pattern, file))) continue;
    const isElsewhere = leftOut.some((file) => matches(pattern, file));
    const hint = isElsewhere ? ` among the ${selection} tests; use npm run test:all` : '';
    throw new Error(`no test file matches "${pattern}"${hint}`);
  }
  return { files, leftOut };
}

export function isLawFile(file: string): boolean {
  return (
    /^core\/(?:crdt|gossip|lease)\//.test(file) && readFileSync(file, 'utf8').includes('fast-check')
  );
}

function findTests(folder = '.'): readonly string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return NOT_SOURCE.test(path) ? [] : findTests(path);
    return path.endsWith('.test.ts') ? [path] : [];
  });
}

/** A pattern is a path in any spelling, or a regular expression. */
function matches(pattern: string, file: string): boolean {
  if (`${resolve(file)}/`.startsWith(`${resolve(pattern)}/`)) return true;
  return new RegExp(pattern).test(file);
}
