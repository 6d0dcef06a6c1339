// Compiles one TypeScript module to JavaScript, by removing its types.

import { posix } from 'node:path';

/** Relative imports and re-exports, as esbuild prints them. */
const STATIC_IMPORT = /^((?:import|export|\}) (?:[^"=\n]*from )?"\.[^"\n]*)\.ts"/gm;
const DYNAMIC_IMPORT = /(\bimport\(\s*"\.[^"\n]*)\.ts"/g;
/** The console serves its script to browsers, which could not fetch a source map. */
const CONSOLE_SCRIPT = 'server/console/script/';

/** @param {string} source */
export function compiledName(source) {
  return source.replace(/\.ts$/, '.js');
}

/**
 * @param {string} source The module's path in the checkout.
 * @param {string} text
 */
export async function compile(source, text) {
  const { transform } = await import('esbuild');
  const result = await transform(text, {
    loader: 'ts',
    sourcefile: source,
    sourceRoot: '../'.repeat(source.split('/').length),
    sourcemap: true,
    sourcesContent: false,
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
  });
  // Both endings have the same length, so the source map stays correct.
  const code = result.code.replace(STATIC_IMPORT, '$1.js"').replace(DYNAMIC_IMPORT, '$1.js"');
  if (source.startsWith(CONSOLE_SCRIPT)) return { code };
  const mapName = `${posix.basename(compiledName(source))}.map`;
  return { code: `${code}//# sourceMappingURL=${mapName}\n`, map: result.map };
}
