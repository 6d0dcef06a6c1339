// Builds the previous release from its commit. The build uses this checkout's dependencies.
// Invariant: a commit that is missing from the clone is an error, never a reason to skip a check.

import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PREVIOUS_RELEASE, type Release } from './releases.ts';

/** A release, or the path of an archive with the `dist` and `package.json` of any build. */
export type ReleaseSource = Release | string;

const CHECKOUT = new URL('../../', import.meta.url);

/** Reads the value of `--from`. Throws unless it names a file or the previous release. */
export function releaseSource(name: string): ReleaseSource {
  const { version } = PREVIOUS_RELEASE;
  if (name === version) return PREVIOUS_RELEASE;
  if (existsSync(name)) return name;
  throw new Error(`--from accepts ${version} or the path of an archive, but not "${name}"`);
}

/** Builds or unpacks a release in the folder `release` of `parent`, and returns its entry point. */
export function installRelease(source: ReleaseSource, parent: string): string {
  const directory = join(parent, 'release');
  mkdirSync(directory, { recursive: true });
  symlinkSync(fileURLToPath(new URL('node_modules', CHECKOUT)), join(directory, 'node_modules'));
  if (typeof source === 'string') execFileSync('tar', ['-xzf', source, '-C', directory]);
  else build(source, directory);
  return join(directory, 'dist/server/main.js');
}

function build(release: Release, directory: string): void {
  execFileSync('tar', ['-xf', '-', '-C', directory], { input: archiveOf(release) });
  const env = { ...process.env, AKAMU_COMMIT: release.commit };
  execFileSync(process.execPath, ['tools/build.js', '--no-tests'], { cwd: directory, env });
}

function archiveOf({ version, commit }: Release): Buffer {
  const options = { cwd: CHECKOUT, maxBuffer: 2 ** 30 };
  const { status, stdout, stderr, error } = spawnSync('git', ['archive', commit], options);
  if (status === 0) return stdout;
  throw new Error(
    `cannot read release ${version} from the git history: ${error?.message ?? String(stderr).trim()}
  fix: use a full clone; in a shallow one, run git fetch --unshallow`,
  );
}
