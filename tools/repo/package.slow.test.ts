// `npm pack` must include the whole program, and nothing else from the checkout.

import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { BROWSER, bundleOf, SERVER, SIMULATOR } from '../build/entry-points.ts';
import { isTestCode } from '../build/test-code.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const PROGRAM = /^dist\/.+\.js$/;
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
  for (const entry of [...SERVER, ...SIMULATOR, ...BROWSER]) {
    assert.ok(program.includes(bundleOf(entry)), entry);
  }
});

test('a package has every file that its docs link to, except source code', () => {
  const pages = paths.filter((path) => path.endsWith('.md'));
  const targets = pages.flatMap((page) => {
    const links = read(page).matchAll(/\]\(([^)#:\s]+)[)#]/g);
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

test('a package has no test code, and no hidden files', () => {
  // esbuild puts each module's path in a comment.
  const modules = program.flatMap((path) => read(path).match(/^\/\/ \S+\.ts$/gm) ?? []);
  assert.ok(modules.includes('// server/program.ts'));
  assert.equal([...modules.filter(isTestCode), ...paths.filter((path) => path.includes('/.'))], []);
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
  const { packages } = JSON.parse(read('package-lock.json'));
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
 * npm versions ignore --ignore-scripts here, and `prepare` would build while other tests run.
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
    'dist/server/notes.txt',
    'dist/server/.compile-cache/v26/8a9c45af',
    'dist/server/.#old.js',
  ]) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), 'secret');
  }
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ ...readManifest(), scripts: {} }));
  const args = ['pack', '--dry-run', '--json'];
  const text = execFileSync('npm', args, { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
  const reports: readonly { files: { path: string }[] }[] = Object.values(JSON.parse(text));
  return reports.flatMap(({ files }) => files.map(({ path }) => path));
}

function importsOf(path: string): readonly string[] {
  return [...read(path).matchAll(IMPORT)].map(([, from, lazy]) => (from ?? lazy)!);
}

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

function readManifest(): Record<
  'dependencies' | 'optionalDependencies' | 'bundleDependencies',
  object
> {
  return JSON.parse(read('package.json'));
}

test.run();
