// Inlines a compiled ES module and everything that it imports as an import map of data: URLs. A page
// opened from disk can load these, and no bundler is needed at run time.
//
// A data: URL cannot resolve relative imports, so each specifier is replaced by a name in the map.

import { readFileSync } from 'node:fs';
import type { Bundle } from '../../play/page.ts';

/** A static import or re-export at the start of a line, as the compiler emits them. */
const IMPORT = /^((?:import|export)\s[\w\s{},*$]*\sfrom\s*|import\s*)(['"])([^'"\n]+)\2/gm;
const SOURCE_MAP = /^\/\/# sourceMappingURL=.*$/gm;

export function bundle(entry: URL): Bundle {
  const names = new Map<string, string>();
  const nameOf = (url: string): string => {
    // The last two path segments make stack traces readable without revealing local paths.
    if (!names.has(url)) names.set(url, `m${names.size}/${url.split('/').slice(-2).join('/')}`);
    return names.get(url)!;
  };
  const first = nameOf(entry.href);
  const imports: { [name: string]: string } = {};
  // The iteration also visits the modules that it adds.
  for (const [url, name] of names) {
    const code = readFileSync(new URL(url), 'utf8')
      .replace(SOURCE_MAP, '')
      .replace(IMPORT, (_, head: string, _quote, specifier: string) => {
        return `${head}'${nameOf(resolve(specifier, url))}'`;
      });
    const text = Buffer.from(`${code}\n//# sourceURL=${name}`).toString('base64');
    imports[name] = `data:text/javascript;base64,${text}`;
  }
  return { imports, entry: first };
}

function resolve(specifier: string, importer: string): string {
  if (specifier.startsWith('.')) return new URL(specifier, importer).href;
  const url = import.meta.resolve(specifier);
  if (url.startsWith('file:')) return url;
  throw new Error(`${importer} imports ${specifier}, which a browser does not have`);
}
