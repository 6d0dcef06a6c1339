// `npm run mutate`: measures the blind spots of the simulator and of the shell's tests, with mutants
// that no one has tuned them for.

import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { printLine } from '../../sim/cli/command/output.ts';
import { terminal } from '../../sim/cli/command/terminal.ts';
import { readCommandLine } from '../rig/command-line.ts';
import type { Site } from './instrument.ts';
import { readOptions, USAGE } from './options.ts';
import { isWithin } from './sample.ts';
import { planCopy } from './shell/copy.ts';
import { testRunner } from './shell/runner.ts';
import { scoreTests } from './shell/score.ts';
import { writeBundle } from './swarm/bundle.ts';
import { scoreSwarm } from './swarm/score.ts';
import { ThreadRunner } from './swarm/trial.ts';

const options = readCommandLine(USAGE, readOptions);
const output = terminal(printLine, process.stderr, process.env['TERM']);

try {
  await (options.isShell ? mutateShell() : mutateCore());
} catch (error) {
  output.progress('');
  console.error((error as Error).message);
  process.exit(1);
}

async function mutateCore(): Promise<void> {
  const bundle = join(tempDir(), 'simulator.mjs');
  const sites = await writeBundle(options.checkout, bundle);
  checkPaths(sites);
  const { href } = pathToFileURL(bundle);
  const runners = Array.from({ length: options.jobs }, () => new ThreadRunner(href));
  await scoreSwarm(sites, runners, options, output);
  for (const runner of runners) runner.stop();
}

async function mutateShell(): Promise<void> {
  const copy = planCopy(options.checkout, options.paths);
  checkPaths(copy.sites);
  const folders = Array.from({ length: options.jobs }, () => tempDir());
  const runners = folders.map(testRunner);
  output.progress('building a copy for each job');
  copy.build(folders[0]!);
  for (const folder of folders.slice(1)) cpSync(folders[0]!, folder, { recursive: true });
  await scoreTests(copy, runners, options, output);
}

function checkPaths(sites: readonly Site[]): void {
  const empty = options.paths.find((path) => !sites.some((site) => isWithin(site, [path])));
  if (empty === undefined) return;
  const fix = 'name code in core/, io/ or server/ that has a condition or a call, not a test';
  throw new Error(`${empty} has nothing to mutate;\n${fix}`);
}
