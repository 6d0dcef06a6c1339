// Builds one copy of a checkout's simulator, with a switch on every site in its core.

import { readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { isTestCode } from '../../build/test-code.ts';
import { instrument, type Site, SWITCHES } from '../instrument.ts';
import { MAX_SITES } from './switches.ts';

/** What the copy exports. */
export type Bundle = Pick<typeof import('../../../sim/run.ts'), 'run'> &
  Pick<typeof import('../../../sim/cli/setup.ts'), 'setupOf'> &
  Pick<typeof import('../../../sim/workloads.ts'), 'defaultPlan'> &
  typeof import('./switches.ts');

const SWITCHES_PATH = JSON.stringify(fileURLToPath(new URL('./switches.ts', import.meta.url)));
const ENTRY = `
  export { run } from './sim/run.ts';
  export { setupOf } from './sim/cli/setup.ts';
  export { defaultPlan } from './sim/workloads.ts';
  export * from ${SWITCHES_PATH};`;

/** Writes the copy to `outfile`, and returns its sites. `checkout` must be a real path. */
export async function writeBundle(checkout: string, outfile: string): Promise<readonly Site[]> {
  const sites: Site[] = [];
  const sources = new Map<string, string>();
  for (const file of coreFiles(checkout)) {
    const path = join(checkout, file);
    const source = instrument(file, readFileSync(path, 'utf8'), sites);
    sources.set(path, `import * as ${SWITCHES} from ${SWITCHES_PATH};${source}`);
  }
  if (sites.length > MAX_SITES) throw new Error(`the core has more than ${MAX_SITES} sites`);
  symlinkSync(join(checkout, 'node_modules'), join(dirname(outfile), 'node_modules'), 'junction');
  await build({
    stdin: { contents: ENTRY, resolveDir: checkout },
    outfile,
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    logLevel: 'error',
    plugins: [
      {
        name: 'instrumented-core',
        setup({ onLoad }) {
          onLoad({ filter: /\.ts$/ }, ({ path }) => {
            const contents = sources.get(path);
            return contents === undefined ? undefined : { contents, loader: 'ts' };
          });
        },
      },
    ],
  });
  return sites;
}

function coreFiles(checkout: string): readonly string[] {
  return readdirSync(join(checkout, 'core'), { recursive: true, encoding: 'utf8' })
    .map((path) => `core/${path.replaceAll(sep, '/')}`)
    .filter((file) => file.endsWith('.ts') && !isTestCode(file))
    .sort();
}
