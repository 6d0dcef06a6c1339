// Brings dist/ up to date: compiles the sources whose content changed, and deletes the output of
// those that no longer exist. Timestamps are ignored, because a rename or a copy keeps them.
// Invariant: a build that fails to compile, or has nothing to do, writes nothing.

import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { BUNDLE, bundle } from './bundle.js';
import { compile, compiledName } from './compile.js';

const FOLDERS = ['core', 'io', 'server', 'sim', 'tools'];
const TEST_CODE = /\.(?:test|contract)\.ts$|\/testing\//;
const BUNDLED_CODE = /^(?:core|io|server)\//;
/** Other files in dist/ are not the build's to delete. */
const GENERATED = /\.(?:js|js\.map|d\.ts|tsbuildinfo)$/;
/** For each output, a hash of everything that it was built from. */
const MANIFEST = 'dist/manifest.json';

/**
 * @typedef {{ code: string, map?: string }} Output
 * @typedef {{ path: string, digest: string, make: () => Promise<Output> }} Target
 */

/** @param {{ withTests: boolean }} options */
export async function updateDist({ withTests }) {
  const targets = listTargets(withTests);
  const present = new Set(filesUnder('dist'));
  const built = readManifest();
  const wanted = Object.fromEntries(targets.map(({ path, digest }) => [path, digest]));
  const outdated = targets.filter(
    ({ path, digest }) => built[path] !== digest || !present.has(path),
  );
  const stale = [...present].filter((path) => {
    return GENERATED.test(path) && !(path.replace(/\.map$/, '') in wanted);
  });
  if (outdated.length + stale.length === 0) return;

  const outputs = await Promise.all(
    outdated.map(async ({ path, make }) => ({ path, ...(await make()) })),
  );
  // If this is interrupted, the next build trusts no output.
  fs.rmSync(MANIFEST, { force: true });
  for (const path of stale) remove(path);
  for (const { path, code, map } of outputs) {
    fs.mkdirSync(dirname(path), { recursive: true });
    fs.writeFileSync(path, code);
    if (map !== undefined) fs.writeFileSync(`${path}.map`, map);
  }
  fs.writeFileSync(MANIFEST, JSON.stringify(wanted));
}

/**
 * @param {boolean} withTests
 * @returns {Target[]}
 */
function listTargets(withTests) {
  const tools = [
    'node_modules/esbuild/package.json',
    'tsconfig.base.json',
    ...filesUnder('tools/build'),
  ];
  const toolsDigest = digestOf(tools.map((path) => fs.readFileSync(path, 'utf8')));
  const modules = FOLDERS.flatMap(filesUnder)
    .filter((source) => source.endsWith('.ts') && (withTests || !TEST_CODE.test(source)))
    .map((source) => {
      const text = fs.readFileSync(source, 'utf8');
      const digest = digestOf([toolsDigest, source, text]);
      return {
        source,
        path: `dist/${compiledName(source)}`,
        digest,
        make: () => compile(source, text),
      };
    });
  const bundled = modules.filter(
    ({ source }) => BUNDLED_CODE.test(source) && !TEST_CODE.test(source),
  );
  return [
    ...modules,
    { path: BUNDLE, digest: digestOf(bundled.map(({ digest }) => digest)), make: bundle },
  ];
}

/** @returns {Record<string, string>} */
function readManifest() {
  try {
    return { ...JSON.parse(fs.readFileSync(MANIFEST, 'utf8')) };
  } catch {
    return {};
  }
}

/**
 * Leaves out hidden names, such as an editor's lock files and Node.js's compile cache.
 * @param {string} folder
 * @returns {string[]}
 */
function filesUnder(folder) {
  if (!fs.existsSync(folder)) return [];
  return fs.readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (entry.name.startsWith('.')) return [];
    const path = `${folder}/${entry.name}`;
    return entry.isDirectory() ? filesUnder(path) : [path];
  });
}

/**
 * Also removes the folders that this leaves empty.
 * @param {string} path
 */
function remove(path) {
  fs.rmSync(path, { recursive: true, force: true });
  const folder = dirname(path);
  if (folder !== 'dist' && fs.readdirSync(folder).length === 0) remove(folder);
}

/** @param {string[]} parts */
function digestOf(parts) {
  return hash('sha256', parts.join('\0'), 'base64');
}
