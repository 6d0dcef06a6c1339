// Identifies the code that is running, since a seed reproduces a run only on the same code.

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageVersion } from '../../io/package-version.ts';

export const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const GIT_TIMEOUT_MS = 10_000;

/** `commit 1a2b3c4d`, `commit 1a2b3c4d-dirty`, or `version 1.2.3+1a2b3c4` outside a git checkout. */
export function revisionText(root: string = ROOT): string {
  // Without this test, a package installed inside another project would report that one's commit.
  const isCheckout = existsSync(join(root, '.git'));
  const commit = isCheckout ? git(root, 'rev-parse', '--short=8', 'HEAD') : undefined;
  if (commit === undefined) return `version ${packageVersion(root)}`;
  const isClean = git(root, 'status', '--porcelain', '--untracked-files=no') === '';
  return `commit ${commit}${isClean ? '' : '-dirty'}`;
}

/** Undefined if git is missing or fails. */
export function git(cwd: string, ...args: readonly string[]): string | undefined {
  const how = { cwd, encoding: 'utf8', timeout: GIT_TIMEOUT_MS } as const;
  const { status, stdout } = spawnSync('git', ['--no-optional-locks', ...args], how);
  return status === 0 ? stdout.trim() : undefined;
}
