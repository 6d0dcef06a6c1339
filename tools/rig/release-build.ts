// Builds an earlier release from its commit. The build uses this checkout's dependencies.
// Invariant: a commit that is missing from the clone is an error, never a reason to skip a check.

import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compile, compiledName } from '../build/compile.js';
import { isTestCode } from '../build/test-code.js';
import { type Release, releaseNamed } from './releases.ts';

/** A release, or the path of an archive with the `dist` and `package.json` of any build. */
export type ReleaseSource = Release | string;

const CHECKOUT = new URL('../../../', import.meta.url);
const SERVER_CODE = /^(?:core|io|server)\/.*\.ts$/;

/** Reads the value of `--from`. Throws unless it names a file or a release. */
export function releaseSource(name: string): ReleaseSource {
  return existsSync(name) ? name : releaseNamed(name);
}

/** Builds or unpacks a release in the folder `release` of `parent`, and returns its entry point. */
export async function installRelease(source: ReleaseSource, parent: string): Promise<string> {
  const directory = join(parent, 'release');
  mkdirSync(directory, { recursive: true });
  if (typeof source === 'string') {
    execFileSync('tar', ['-xzf', source, '-C', directory]);
    linkDependencies(directory);
  } else await build(source, directory);
  return join(directory, 'dist/server/main.js');
}

async function build(release: Release, directory: string): Promise<void> {
  execFileSync('tar', ['-xf', '-', '-C', directory], { input: archiveOf(release) });
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  linkDependencies(directory);
  const runScript = (...args: readonly string[]): void => {
    const env = { ...process.env, AKAMU_COMMIT: release.commit };
    execFileSync(process.execPath, args, { cwd: directory, env });
  };
  if (files.includes('tools/build')) return runScript('tools/build.js', '--no-tests');
  // Up to 0.6, a release's own build also checks types, which takes most of its time.
  await compileServer(directory, files);
  if (!files.includes('tools/bundle.js')) return;
  // That script does nothing unless it finds such a file from the TypeScript compiler.
  write(join(directory, 'dist/server.tsbuildinfo'), '');
  runScript('tools/bundle.js');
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

async function compileServer(directory: string, files: readonly string[]): Promise<void> {
  const sources = files.filter((file) => SERVER_CODE.test(file) && !isTestCode(file));
  await Promise.all(
    sources.map(async (source) => {
      const text = readFileSync(join(directory, source), 'utf8');
      const { code } = await compile(source, text);
      write(join(directory, 'dist', compiledName(source)), code);
    }),
  );
}

function linkDependencies(directory: string): void {
  symlinkSync(fileURLToPath(new URL('node_modules', CHECKOUT)), join(directory, 'node_modules'));
}

function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}
