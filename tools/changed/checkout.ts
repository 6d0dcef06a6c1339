// Asks git about the checkout in the working directory.

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';

/**
 * The files that differ from the last commit that this branch shares with `base`, committed or not.
 * A renamed file is listed under both names. Hidden files count only once git tracks them.
 */
export function changedSince(base: string): readonly string[] {
  const common = git('merge-base', '--end-of-options', base, 'HEAD').trim();
  return [
    ...listPaths('diff', '--name-only', '--no-renames', common),
    ...listPaths('ls-files', '--others', '--exclude-standard', '--exclude=.*'),
  ];
}

/** The text of each TypeScript file, by its path. */
export function readSources(): ReadonlyMap<string, string> {
  const paths = listPaths('ls-files', '--cached', '--others', '--exclude-standard', '*.ts');
  return new Map(paths.filter(existsSync).map((path) => [path, readFileSync(path, 'utf8')]));
}

function listPaths(command: string, ...args: readonly string[]): readonly string[] {
  return git(command, '-z', ...args)
    .split('\0')
    .slice(0, -1);
}

function git(...args: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync('git', args, { encoding: 'utf8' });
  if (status === 0) return stdout;
  // merge-base fails silently if it finds no commit.
  const reason = error?.message ?? (stderr.trim() || 'no commit in common');
  throw new Error(
    `git ${args[0]} failed:\n  ${reason}\nRun this in a clone that has the base commit. You may need git fetch.`,
  );
}
