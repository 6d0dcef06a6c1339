// Builds a copy of a checkout, with a switch on every site in the shell's files that are scored.

import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { ROOT } from '../../../sim/cli/revision.ts';
import { isTestCode } from '../../build/test-code.ts';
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
  build(folder: string): void;
}

export function planCopy(checkout: string, paths: readonly string[]): Copy {
  const files = sourceFiles(checkout);
  const shell = files.filter((file) => SHELL.test(file) && file.endsWith('.ts'));
  const wholeFiles = paths.map((path) => path.replace(/:\d+$/, ''));
  const scored = shell
    .filter((file) => !isTestCode(file) && !file.startsWith(BROWSER_CODE))
    .filter((file) => isWithin({ file, line: 0 }, wholeFiles));
  const sites: Site[] = [];
  const sources = new Map<string, string>();
  for (const file of scored) {
    const source = instrument(file, readFileSync(join(checkout, file), 'utf8'), sites);
    const switches = posix.relative(posix.dirname(file), SWITCHES_PATH);
    sources.set(file, `${source}\nimport * as ${SWITCHES} from '${switches}';\n`);
  }
  return {
    sites,
    testFiles: shell.filter((file) => /(?<!\.slow)\.test\.ts$/.test(file)),
    build(folder) {
      for (const file of files) cpSync(join(checkout, file), join(folder, file));
      cpSync(join(ROOT, 'tools/mutation'), join(folder, 'tools/mutation'), { recursive: true });
      symlinkSync(join(checkout, 'node_modules'), join(folder, 'node_modules'));
      for (const [file, source] of sources) writeFileSync(join(folder, file), source);
      execFileSync(process.execPath, [join(folder, 'tools/build.js')], { stdio: 'pipe' });
    },
  };
}

/** Includes uncommitted work, but nothing that Git ignores, such as a node's data. */
function sourceFiles(checkout: string): readonly string[] {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const { status, stdout } = spawnSync('git', args, { cwd: checkout, encoding: 'utf8' });
  if (status !== 0) throw new Error(`Git cannot list the files of ${checkout}; score a Git clone`);
  return stdout
    .split('\0')
    .filter((file) => statSync(join(checkout, file), { throwIfNoEntry: false })?.isFile())
    .sort();
}
