// Finds the slow tests that load or read a changed file, directly or through other modules.
// Invariant: in doubt, a test is selected.

import { dirname, join } from 'node:path';
import { BROWSER, bundleOf, SERVER, SIMULATOR } from '../build/entry-points.ts';
import { isTestCode } from '../build/test-code.ts';

/** Every test is built and run by these. */
const TOOLCHAIN = /^(?:package(?:-lock)?\.json$|tools\/build|tools\/tests\/(?!times|.*\.test\.))/;
/** These read the whole repository. */
const REPOSITORY_TESTS = 'tools/repo/';

const TYPE_IMPORT = /^(?:import|export) type \{[^}]*\} from '[^']*';/gm;
/** An import, or the program of a thread or a child process. */
const MODULE = /'([\w./-]+\.ts)'/g;
/** A bundle is used through its path in dist/. */
const BUNDLED = [...BROWSER, ...SERVER, ...SIMULATOR];

/** `sources` has the text of every TypeScript file, by its path. */
export function touchedSlowTests(
  changed: readonly string[],
  sources: ReadonlyMap<string, string>,
): readonly string[] {
  const tests = [...sources.keys()].filter((path) => path.endsWith('.slow.test.ts')).sort();
  if (changed.length === 0) return [];
  if (changed.some((path) => TOOLCHAIN.test(path))) return tests;
  const users = usersByModule(sources);
  const touched = new Set(
    changed.flatMap((path) => (path.endsWith('.ts') ? path : readersOf(path, sources))),
  );
  // The iteration also visits the modules that it adds.
  for (const path of touched) for (const user of users.get(path) ?? []) touched.add(user);
  return tests.filter((test) => touched.has(test) || test.startsWith(REPOSITORY_TESTS));
}

function usersByModule(sources: ReadonlyMap<string, string>): ReadonlyMap<string, Set<string>> {
  const users = new Map<string, Set<string>>();
  for (const [user, text] of sources) {
    const code = text.replace(TYPE_IMPORT, '');
    const modules = [
      ...code.matchAll(MODULE).map(([, name = '']) => join(dirname(user), name)),
      ...BUNDLED.filter((entry) => code.includes(bundleOf(entry))),
    ];
    for (const module of modules) users.getOrInsert(module, new Set()).add(user);
  }
  return users;
}

/** The test code that names a data file, or a folder of data files that it is in. */
function readersOf(file: string, sources: ReadonlyMap<string, string>): readonly string[] {
  const paths = [...sources.keys()];
  const name = file.split('/').find((_, index, parts) => {
    const prefix = `${parts.slice(0, index + 1).join('/')}/`;
    return !paths.some((path) => path.startsWith(prefix));
  });
  const mentions = [`${name}/`, `${name}'`];
  return [...sources]
    .filter(([path]) => isTestCode(path) || path.startsWith('tools/'))
    .filter(([, text]) => mentions.some((one) => text.includes(one)))
    .map(([path]) => path);
}
