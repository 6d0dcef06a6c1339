// Builds a copy of a checkout, with a switch on every site in the shell's files that are scored.

import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { ROOT } from '../../../sim/cli/revision.ts';
import { isTestCode } from '../../build/test-code.js';
import { instrument, type Site, SWITCHES } from '../instrument.ts';
import { isWithin } from '../sample.ts';

export const SHELL: RegExp = /^(?:io|server)(?:\/|$)/;
/** No switch can reach a browser. */
const BROWSER_CODE = 'server/console/script/';
const SWITCHES_PATH = 'tools/mutation/shell/switches.ts';

export interface Copy {
  readonly sites: readonly Site[];
  /** The shell's quick tests. */
  readonly testFiles: readonly string[];
}

export function buildCopy(checkout: string, folder: string, places: readonly string[]): Copy {
  const files = sourceFiles(checkout);
  const restore = (file: string): void => cpSync(join(checkout, file), join(folder, file));
  files.forEach(restore);
  cpSync(join(ROOT, 'tools/mutation'), join(folder, 'tools/mutation'), { recursive: true });
  symlinkSync(join(checkout, 'node_modules'), join(folder, 'node_modules'));

  const shell = files.filter((file) => SHELL.test(file) && file.endsWith('.ts'));
  const wholeFiles = places.map((place) => place.replace(/:\d+$/, ''));
  const scored = shell
    .filter((file) => !isTestCode(file) && !file.startsWith(BROWSER_CODE))
    .filter((file) => isWithin({ file, line: 0 }, wholeFiles));
  const sites: Site[] = [];
  for (const file of scored) {
    const source = instrument(file, readFileSync(join(folder, file), 'utf8'), sites);
    const switches = posix.relative(posix.dirname(file), SWITCHES_PATH);
    writeFileSync(join(folder, file), `${source}\nimport * as ${SWITCHES} from '${switches}';\n`);
  }
  execFileSync(process.execPath, [join(folder, 'tools/build.js')]);
  // Some tests read the sources.
  scored.forEach(restore);
  return { sites, testFiles: shell.filter((file) => /(?<!\.slow)\.test\.ts$/.test(file)) };
}

/** Includes uncommitted work, but nothing that Git ignores, such as a node's data. */
function sourceFiles(checkout: string): readonly string[] {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  return execFileSync('git', args, { cwd: checkout, encoding: 'utf8' })
    .split('\0')
    .filter((file) => file !== '' && existsSync(join(checkout, file)))
    .sort();
}
