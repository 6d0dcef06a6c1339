// Bundles the `akamu` command into one file, unless that is newer than the compiler's output.
// Node.js takes longer to find and link hundreds of small modules than to start the server.
// Dependencies stay outside, so that npm can update them. Every command loads those that are
// imported statically, so import a large one where it is first needed.

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { relative } from 'node:path';
import './record-commit.js';

const BUNDLE = 'dist/server/bundle.js';

const compiled = (path) => path.replace(/\.ts$/, '.js');
const modifiedMs = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;

/**
 * Turns imports of built-in modules into calls, on the same lines. In a bundle, every `import` runs
 * at startup, even for code that the command never uses, and loads the module's lazy parts too.
 */
function deferBuiltins(source) {
  const builtinImport = /^import (?:\* as (\w+)|(\{[^}]*\})) from ('node:[\w/]+');/gm;
  return source.replace(builtinImport, (_, namespace, names, id) => {
    const binding = namespace ?? names.replace(/\btype \w[\w ]*,?/g, '').replaceAll(' as ', ': ');
    return `const ${binding} = process.getBuiltinModule(${id});`;
  });
}

/** The simulator, worker threads and child processes run from the compiler's output. */
const useCompiledFiles = {
  name: 'use-compiled-files',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^\.\.\/sim\// }, ({ path }) => ({ path: compiled(path), external: true }));
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const file = JSON.stringify(compiled(relative('server', path)));
      const url = `new URL(${file}, import.meta.url).href`;
      const source = readFileSync(path, 'utf8').replaceAll('import.meta.url', url);
      return { contents: deferBuiltins(source), loader: 'ts' };
    });
  },
};

const builds = readdirSync('dist').filter((name) => name.endsWith('.tsbuildinfo'));
if (builds.some((name) => modifiedMs(`dist/${name}`) > modifiedMs(BUNDLE))) {
  const { build } = await import('esbuild');
  await build({
    entryPoints: ['server/program.ts'],
    outfile: BUNDLE,
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    sourcemap: true,
    sourcesContent: false,
    plugins: [useCompiledFiles],
  });
}
