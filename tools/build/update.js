// Brings dist/ up to date: compiles the sources whose content changed, and deletes the output of
// those that no longer exist. Timestamps are ignored, because a rename or a copy keeps them.
// Invariant: a build that fails to compile, or has nothing to do, writes nothing.

import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { BUNDLES, bundle } from './bundle.js';
import { compile, compiledName } from './compile.js';
import { isTestCode } from './test-code.js';

const FOLDERS = ['core', 'io', 'server', 'sim', 'tools'];
/** Other tools import the build's own modules, so dist/ has those too. */
const MODULE = /\.ts$|^tools\/build\/.*\.js$/;
/** Other files in dist/ are not the build's to delete. */
const GENERATED = /\.(?:js|js\.map|d\.ts|tsbuildinfo)$/;
/** For each output, a hash of its inputs and of its content, which another build may overwrite. */
const MANIFEST = 'dist/manifest.json';

/**
 * @typedef {{ code: string, map?: string }} Output
 * @typedef {{ path: string, digest: string, make: () => Promise<Output> }} Target
 */

/** @param {{ withTests: boolean }} options */
export async function updateDist({ withTests }) {
  const targets = listTargets(withTests);
  const present = new Set(filesUnder('dist'));
  const manifest = readManifest();
  const outdated = targets.filter(({ path, digest }) => {
    return !present.has(path) || manifest[path] !== digestOf([digest, readText(path)]);
  });
  const wanted = new Set(targets.map(({ path }) => path));
  const stale = [...present].filter((path) => {
    return GENERATED.test(path) && !wanted.has(path.replace(/\.map$/, ''));
  });
  if (outdated.length + stale.length === 0) return;

  const outputs = await Promise.all(
    outdated.map(async (target) => ({ ...target, ...(await target.make()) })),
  );
  for (const path of stale) {
    remove(path);
    delete manifest[path];
  }
  for (const { path, digest, code, map } of outputs) {
    fs.mkdirSync(dirname(path), { recursive: true });
    fs.writeFileSync(path, code);
    if (map !== undefined) fs.writeFileSync(`${path}.map`, map);
    manifest[path] = digestOf([digest, code]);
  }
  fs.writeFileSync(MANIFEST, JSON.stringify(manifest));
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
  const toolsDigest = digestOf(tools.map(readText));
  const modules = FOLDERS.flatMap(filesUnder)
    .filter((source) => MODULE.test(source) && (withTests || !isTestCode(source)))
    .map((source) => {
      const text = readText(source);
      const digest = digestOf([toolsDigest, source, text]);
      return {
        source,
        path: `dist/${compiledName(source)}`,
        digest,
        make: () => compile(source, text),
      };
    });
  const bundles = BUNDLES.map(({ entry, path, sources }) => {
    const bundled = modules.filter(({ source }) => sources.test(source) && !isTestCode(source));
    const digest = digestOf(bundled.map((module) => module.digest));
    return { path, digest, make: () => bundle(entry, path) };
  });
  return [...modules, ...bundles];
}

/** @returns {Record<string, string>} */
function readManifest() {
  try {
    return { ...JSON.parse(readText(MANIFEST)) };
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

/**
 * Drops a byte order mark, which esbuild rejects before a `#!` line.
 * @param {string} path
 */
function readText(path) {
  return fs.readFileSync(path, 'utf8').replace(/^\uFEFF/, '');
}

/** @param {string[]} parts */
function digestOf(parts) {
  return hash('sha256', parts.join('\0'), 'base64');
}
