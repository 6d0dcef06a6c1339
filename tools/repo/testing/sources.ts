// The TypeScript sources of the repository, for tests that check them as text.

import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isTestCode } from '../../build/test-code.ts';

interface Source {
  readonly path: string;
  readonly text: string;
  readonly isTest: boolean;
}

export const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

export const SOURCES: readonly Source[] = ['core', 'io', 'sim', 'server', 'tools'].flatMap(
  (top) => {
    return filesUnder(join(ROOT, top), '.ts').map((file) => {
      const path = relative(ROOT, file);
      return { path, text: readFileSync(file, 'utf8'), isTest: isTestCode(path) };
    });
  },
);

export const SHIPPED = SOURCES.filter(({ isTest }) => !isTest);

export function filesUnder(folder: string, ending: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending))
    .sort()
    .map((name) => join(folder, name));
}
