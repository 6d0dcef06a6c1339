// Bundles the `akamu` command and `npm run sim` into one file each.
// Node.js takes longer to find and link hundreds of small modules than to start the server.
// Dependencies stay outside, as npm has installed them. Every command loads those that are
// imported statically, so import a large one where it is first needed.

import { readFileSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { compiledName } from './compile.js';

/** `sources` matches every file that the bundle may contain. */
export const BUNDLES = [
  { entry: 'server/program.ts', path: 'dist/server/bundle.js', sources: /^(?:core|io|server)\// },
  { entry: 'sim/cli/main.ts', path: 'dist/sim/bundle.js', sources: /^(?:core|io|server|sim)\// },
];

/**
 * Turns imports of built-in modules into calls, on the same lines. In a bundle, every `import` runs
 * at startup, even for code that the command never uses, and loads the module's lazy parts too.
 * @param {string} source
 */
function deferBuiltins(source) {
  const builtinImport = /^import (?:\* as (\w+)|(\{[^}]*\})) from ('node:[\w/]+');/gm;
  return source.replace(builtinImport, (_, namespace, names, id) => {
    const binding = namespace ?? names.replace(/\btype \w[\w ]*,?/g, '').replaceAll(' as ', ': ');
    return `const ${binding} = process.getBuiltinModule(${id});`;
  });
}

/**
 * `akamu sim`, worker threads and child processes run from the compiled modules.
 * @type {import('esbuild').Plugin}
 */
const useCompiledFiles = {
  name: 'use-compiled-files',
  setup({ initialOptions: { outfile = '' }, onLoad, onResolve }) {
    const folder = relative('dist', dirname(outfile));
    onResolve({ filter: /^\.\.\/sim\// }, ({ path }) => ({
      path: compiledName(path),
      external: true,
    }));
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const file = JSON.stringify(compiledName(relative(folder, path)));
      const url = `new URL(${file}, import.meta.url).href`;
      const source = readFileSync(path, 'utf8').replaceAll('import.meta.url', url);
      return { contents: deferBuiltins(source), loader: 'ts' };
    });
  },
};

/**
 * @param {string} entry
 * @param {string} outfile
 */
export async function bundle(entry, outfile) {
  const { build } = await import('esbuild');
  const { outputFiles } = await build({
    entryPoints: [entry],
    outfile,
    write: false,
    logLevel: 'silent',
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    sourcemap: true,
    sourcesContent: false,
    plugins: [useCompiledFiles],
  });
  const code = outputFiles.find(({ path }) => path.endsWith('.js'));
  const map = outputFiles.find(({ path }) => path.endsWith('.map'));
  if (!code || !map) throw new Error('esbuild must return the bundle and its source map');
  return { code: code.text, map: map.text };
}
