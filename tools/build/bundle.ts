// Bundles what ships. Node.js strips no types below node_modules, and takes longer to find and link
// hundreds of small modules than to start the server.
// Packages stay outside, except the few that every command needs. A static import of another one
// would load it for every command, so import it where it is first needed.

import { readFileSync } from 'node:fs';
import { basename, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { BuildOptions, OutputFile, Plugin } from 'esbuild';
import { BROWSER, bundleOf, SERVER, SIMULATOR } from './entry-points.ts';

const FOR_NODE = [...SERVER, ...SIMULATOR];
/** The package's root, as seen from any bundle. */
const TO_ROOT = '../../';
const RELATIVE_URL = /new URL\(\s*'(\.[^']*)',\s*import\.meta\.url,?\s*\)/g;
const BUILTIN_IMPORT = /^import (?:(?:\* as )?(\w+)|(\{[^}]*\})) from ('node:[\w/]+');?/gm;
/** The package also has them in node_modules, with their licenses. */
const INLINED = /^(?:@exodus\/bytes|commander|leven|smol-toml)(?:\/|$)/;

const forNode: Plugin = {
  name: 'for-node',
  setup({ onLoad, onResolve }) {
    const names = FOR_NODE.map((source) => basename(source, '.ts')).join('|');
    onResolve({ filter: new RegExp(`^\\..*/(?:${names})\\.ts$`) }, ({ path, importer }) => {
      const target = locate(path, importer);
      if (!FOR_NODE.includes(target) || importer === '') return undefined;
      return { path: TO_ROOT + bundleOf(target), external: true };
    });
    onResolve({ filter: INLINED }, ({ path }) => ({
      path: fileURLToPath(import.meta.resolve(path)),
    }));
    onLoad({ filter: /\.[jt]s$/ }, ({ path }) => {
      return { contents: deferBuiltins(relocate(readFileSync(path, 'utf8'), path)), loader: 'ts' };
    });
  },
};

const NODE_OPTIONS: BuildOptions = {
  platform: 'node',
  packages: 'external',
  sourcemap: true,
  sourcesContent: false,
  plugins: [forNode],
};

/** The text of each output, by its absolute path. Throws if any module does not compile. */
export async function bundleAll(): Promise<ReadonlyMap<string, string>> {
  const results = await Promise.all([
    bundle(BROWSER, { platform: 'browser' }),
    bundle(SERVER, NODE_OPTIONS),
    // Its threads share nearly all their code. The server would split into hundreds of files.
    bundle(SIMULATOR, { ...NODE_OPTIONS, splitting: true, chunkNames: 'dist/sim/shared-[hash]' }),
  ]);
  return new Map(results.flat().map(({ path, text }) => [path, toAscii(text)]));
}

async function bundle(sources: readonly string[], options: BuildOptions): Promise<OutputFile[]> {
  const { build } = await import('esbuild');
  const { outputFiles } = await build({
    entryPoints: sources.map((source) => ({ in: source, out: bundleOf(source).slice(0, -3) })),
    outdir: '.',
    bundle: true,
    format: 'esm',
    logLevel: 'silent',
    ...options,
    write: false,
  });
  return outputFiles;
}

/** Keeps a relative URL pointing at its file. For a thread's or a process's module, that is its bundle. */
function relocate(code: string, module: string): string {
  return code.replace(RELATIVE_URL, (_, url: string) => {
    const target = locate(url, module);
    const isModule = target.endsWith('.ts');
    if (isModule && !FOR_NODE.includes(target)) {
      throw new Error(`add ${target} to tools/build/entry-points.ts`);
    }
    return `new URL('${TO_ROOT}${isModule ? bundleOf(target) : target}', import.meta.url)`;
  });
}

/** The path in the checkout of what a module refers to. */
function locate(reference: string, module: string): string {
  return relative('.', resolve(module, '..', reference)).replaceAll(sep, '/');
}

/**
 * Turns imports of built-in modules into calls, on the same lines. In a bundle, every `import` runs
 * at startup, even for code that the command never uses, and loads the module's lazy parts too.
 */
function deferBuiltins(code: string): string {
  return code.replace(BUILTIN_IMPORT, (_, namespace, names, id) => {
    const binding = namespace ?? names.replace(/\btype \w[\w ]*,?/g, '').replaceAll(' as ', ': ');
    return `const ${binding} = globalThis.process.getBuiltinModule(${id});`;
  });
}

/**
 * esbuild leaves other characters in comments, tagged templates and regular expressions. With even
 * one, Node.js decodes the file more slowly, and keeps it in two bytes a character.
 */
function toAscii(code: string): string {
  return code.replace(/[\u0080-\uffff]/g, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}
