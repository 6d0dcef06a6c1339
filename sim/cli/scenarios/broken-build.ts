// Loads a second simulator, from a temporary copy of the compiled code in which a fix is undone.
// The checkout itself is never modified.

import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { applyEdits, type Edit } from '../../scenario/undo.ts';
import { restoreUsageError, UsageError } from '../command/output-file.ts';
import { ROOT } from '../revision.ts';

export type BrokenBuild = typeof import('../setup.ts') & typeof import('./replay.ts');

/** tools/build/compile.js, which is loaded on demand because only a checkout has it. */
interface Compiler {
  compile(source: string, text: string): Promise<{ code: string }>;
}

/** Only its owner can read the compile cache. */
const NOT_NEEDED = /\.(?:map|test\.js|compile-cache)$/;

export async function withBrokenBuild<T>(
  edits: readonly Edit[],
  use: (build: BrokenBuild) => T,
): Promise<T> {
  requireCheckout();
  const sources = applyEdits(edits, readSource);
  if (typeof sources === 'string') throw new UsageError(sources);
  const copy = mkdtempSync(join(tmpdir(), 'akamu-undo-'));
  try {
    copyFileSync(join(ROOT, 'package.json'), join(copy, 'package.json'));
    for (const path of ['dist/core', 'dist/io', 'dist/server', 'dist/sim']) {
      copyCode(join(ROOT, path), join(copy, path));
    }
    symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'), 'junction');
    for (const [file, source] of sources) {
      writeFileSync(join(copy, 'dist', file.replace(/\.ts$/, '.js')), await compile(file, source));
    }
    const load = (name: string) => import(pathToFileURL(join(copy, 'dist/sim/cli', name)).href);
    return use({ ...(await load('setup.js')), ...(await load('scenarios/replay.js')) });
  } catch (error) {
    throw restoreUsageError(error);
  } finally {
    rmSync(copy, { recursive: true });
  }
}

/** Unlike `cpSync`, makes a writable copy of a read-only folder. */
export function copyCode(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const { name } = entry;
    if (NOT_NEEDED.test(name)) continue;
    if (entry.isDirectory()) copyCode(join(from, name), join(to, name));
    else writeFileSync(join(to, name), readFileSync(join(from, name)));
  }
}

/** An installed package has neither the sources nor a compiler. */
export function requireCheckout(): void {
  if (existsSync(join(ROOT, 'core')) && existsSync(join(ROOT, 'node_modules/esbuild'))) return;
  throw new UsageError({
    problem: "undoing a fix needs Akamu's source code",
    fix: 'use a checkout, after npm ci',
  });
}

export function readSource(file: string): string | undefined {
  const path = join(ROOT, file);
  return existsSync(path) ? readFileSync(path, 'utf8').replaceAll('\r\n', '\n') : undefined;
}

async function compile(file: string, source: string): Promise<string> {
  const compiler: Compiler = await import(pathToFileURL(join(ROOT, 'tools/build/compile.js')).href);
  try {
    return (await compiler.compile(file, source)).code;
  } catch (error) {
    const reason = (error as Error).message.split('\n').at(-1);
    throw new UsageError(`the undo does not compile: ${reason}`);
  }
}
