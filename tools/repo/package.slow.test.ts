// `npm pack` must include the whole program, and nothing else from the checkout.

import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const PROGRAM = /^dist\/(?:core|io|server|sim)\/.+\.js$/;
const ONLY_FOR_TESTS = /\.(?:test|contract)\.js$|\/testing\//;
const IMPORT = /^(?:import|export)\b[^;]*?\bfrom "([^"]+)"|\bimport\("([^"]+)"\)/gm;

const paths = packedPaths();
const program = paths.filter((path) => PROGRAM.test(path));

test('a package has the compiled program, the docs, the deployment files and the example configuration', () => {
  const others = paths.filter(
    (path) => !PROGRAM.test(path) && !/^(?:docs|deploy|scenarios)\//.test(path),
  );
  assert.equal(others.sort(), [
    '.github/CONTRIBUTING.md',
    '.github/SECURITY.md',
    'LICENSE',
    'README.md',
    'akamu.example.toml',
    'dist/server/version.txt',
    'package.json',
  ]);
  assert.ok(paths.includes('docs/guide/install.md'), 'the page that the unit refers to');
  assert.ok(program.includes('dist/server/main.js'), 'the command');
  assert.ok(program.includes('dist/server/bundle.js'), 'the bundle that it runs');
  assert.ok(program.includes('dist/server/console/script/main.js'), 'the web console');
  assert.ok(program.includes('dist/server/host/build-date.js'), 'the file that dates the build');
  assert.ok(program.includes('dist/sim/cli/main.js'), 'the simulator');
});

test('a package has every file that its docs link to, except source code', () => {
  const pages = paths.filter((path) => path.endsWith('.md'));
  const targets = pages.flatMap((page) => {
    const links = readFileSync(join(ROOT, page), 'utf8').matchAll(/\]\(([^)#:\s]+)[)#]/g);
    return [...links].map(([, link]) => join(page, '..', link!));
  });
  assert.ok(targets.includes('deploy/alerts.yaml'), 'the links were found');
  const isPacked = (target: string) =>
    paths.some((path) => `${path}/`.startsWith(join(target, '/')));
  assert.equal(
    targets.filter((target) => !target.endsWith('.ts') && !isPacked(target)),
    [],
  );
});

test('a package has no tests, none of their tools, and no hidden code', () => {
  assert.equal(
    paths.filter((path) => ONLY_FOR_TESTS.test(path) || path.includes('/.')),
    [],
  );
});

test('whatever the packed program imports is in the package or in its dependencies', () => {
  const { dependencies, optionalDependencies } = readManifest();
  const packages = Object.keys({ ...dependencies, ...optionalDependencies });
  const missing = program.flatMap((path) =>
    importsOf(path).filter((name) => {
      if (name.startsWith('.')) return !program.includes(join(path, '..', name));
      const isPackage = packages.some((known) => name === known || name.startsWith(`${known}/`));
      return !name.startsWith('node:') && !isPackage;
    }),
  );
  assert.equal(missing, [], 'package.json must list these in "files" or "dependencies"');
});

test('a package bundles every dependency', () => {
  const { dependencies, optionalDependencies, bundleDependencies } = readManifest();
  assert.equal(
    bundleDependencies,
    Object.keys({ ...dependencies, ...optionalDependencies }).sort(),
  );
});

test('the lock file tells npm not to compile better-sqlite3', () => {
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8'));
  assert.is(
    packages['node_modules/better-sqlite3'].gypfile,
    false,
    `npm removes "gypfile": false whenever it rewrites package-lock.json.
    Without it, npm ci silently drops better-sqlite3 where there is no compiler.
    Fix: add "gypfile": false to "node_modules/better-sqlite3" in that file, or
    run "git checkout package-lock.json" if no dependency was meant to change.`,
  );
});

/**
 * Packs a copy of the checkout, with extra files that must not ship. The copy has no scripts: some
 * npm versions ignore --ignore-scripts here, and `prepare` would recompile while other tests run.
 */
function packedPaths(): readonly string[] {
  const folder = tempDir();
  for (const name of [
    '.github',
    'dist',
    'deploy',
    'docs',
    'scenarios',
    'README.md',
    'LICENSE',
    'akamu.example.toml',
  ]) {
    cpSync(join(ROOT, name), join(folder, name), { recursive: true });
  }
  for (const name of [
    'prod.toml',
    'key.pem',
    'dist/akamu.db',
    'dist/core/notes.txt',
    'dist/core/.#old.js',
  ]) {
    writeFileSync(join(folder, name), 'secret');
  }
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ ...readManifest(), scripts: {} }));
  const args = ['pack', '--dry-run', '--json'];
  const text = execFileSync('npm', args, { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
  const reports: readonly { files: { path: string }[] }[] = Object.values(JSON.parse(text));
  return reports.flatMap(({ files }) => files.map(({ path }) => path));
}

function importsOf(path: string): readonly string[] {
  const text = readFileSync(join(ROOT, path), 'utf8');
  return [...text.matchAll(IMPORT)].map(([, from, lazy]) => (from ?? lazy)!);
}

function readManifest(): Record<
  'dependencies' | 'optionalDependencies' | 'bundleDependencies',
  object
> {
  return JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
}

test.run();
