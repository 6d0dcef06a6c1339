// Bundles the `akamu` command into one file.
// Node.js takes longer to find and link hundreds of small modules than to start the server.
// Dependencies stay outside, so that npm can update them. Every command loads those that are
// imported statically, so import a large one where it is first needed.

import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { compiledName } from './compile.js';

export const BUNDLE = 'dist/server/bundle.js';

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
 * The simulator, worker threads and child processes run from the compiled modules.
 * @type {import('esbuild').Plugin}
 */
const useCompiledFiles = {
  name: 'use-compiled-files',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^\.\.\/sim\// }, ({ path }) => ({
      path: compiledName(path),
      external: true,
    }));
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const file = JSON.stringify(compiledName(relative('server', path)));
      const url = `new URL(${file}, import.meta.url).href`;
      const source = readFileSync(path, 'utf8').replaceAll('import.meta.url', url);
      return { contents: deferBuiltins(source), loader: 'ts' };
    });
  },
};

export async function bundle() {
  const { build } = await import('esbuild');
  const { outputFiles } = await build({
    entryPoints: ['server/program.ts'],
    outfile: BUNDLE,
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
