// Loads a second simulator from the sources, with a fix undone. No file is changed.

import { existsSync, readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { errorMessage } from '../../../core/lib/errors.ts';
import { applyEdits, type Edit } from '../../scenario/undo.ts';
import { restoreUsageError, UsageError } from '../command/output-file.ts';
import { ROOT } from '../revision.ts';

export type BrokenBuild = typeof import('../setup.ts') & typeof import('./replay.ts');

let copies = 0;

export async function withBrokenBuild<T>(
  edits: readonly Edit[],
  use: (build: BrokenBuild) => T,
): Promise<T> {
  requireCheckout();
  const sources = applyEdits(edits, readSource);
  if (typeof sources === 'string') throw new UsageError(sources);
  // Node.js loads a module again if its URL has another query.
  const query = `?undo=${++copies}`;
  const urlOf = (file: string): string => pathToFileURL(join(ROOT, file)).href + query;
  const edited = new Map([...sources].map(([file, source]) => [urlOf(file), source]));
  const hooks = registerHooks({
    resolve(specifier, context, next) {
      const isInCopy = specifier.startsWith('.') && context.parentURL?.endsWith(query);
      return next(isInCopy ? specifier + query : specifier, context);
    },
    load(url, context, next) {
      const source = edited.get(url);
      if (source === undefined) return next(url, context);
      return { format: 'module-typescript', source, shortCircuit: true };
    },
  });
  try {
    const load = (name: string) => import(urlOf(`sim/cli/${name}`)).catch(refuseUndo);
    return use({ ...(await load('setup.ts')), ...(await load('scenarios/replay.ts')) });
  } catch (error) {
    throw restoreUsageError(error);
  } finally {
    hooks.deregister();
  }
}

/** An installed package has no sources. */
export function requireCheckout(): void {
  if (existsSync(join(ROOT, 'core'))) return;
  throw new UsageError({
    problem: "undoing a fix needs Akamu's source code",
    fix: 'use a checkout, after npm ci',
  });
}

export function readSource(file: string): string | undefined {
  const path = join(ROOT, file);
  return existsSync(path) ? readFileSync(path, 'utf8').replaceAll('\r\n', '\n') : undefined;
}

function refuseUndo(error: unknown): never {
  throw new UsageError(`the undo does not compile: ${errorMessage(error)}`);
}
