// `npm run mutate`: measures the simulator's blind spots with mutants that no one has tuned it for.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { printLine } from '../../sim/cli/command/output.ts';
import { terminal } from '../../sim/cli/command/terminal.ts';
import { readCommandLine } from '../rig/command-line.ts';
import { writeBundle } from './bundle.ts';
import { readOptions, USAGE } from './options.ts';
import { isWithin } from './sample.ts';
import { score } from './score.ts';
import { ThreadRunner } from './trial.ts';

const options = readCommandLine(USAGE, readOptions);
const folder = mkdtempSync(join(tmpdir(), 'akamu-mutants-'));
process.on('exit', () => rmSync(folder, { recursive: true }));
process.on('SIGINT', () => process.exit(130));
process.on('SIGTERM', () => process.exit(143));

const output = terminal(printLine, process.stderr, process.env['TERM']);

try {
  const bundle = join(folder, 'simulator.mjs');
  const sites = await writeBundle(options.checkout, bundle);
  const empty = options.places.find((place) => !sites.some((site) => isWithin(site, [place])));
  if (empty !== undefined)
    throw new Error(`${empty} has nothing to mutate; name a folder, file or FILE:LINE in core/`);
  const { href } = pathToFileURL(bundle);
  const runners = Array.from({ length: options.jobs }, () => new ThreadRunner(href));
  await score(sites, runners, options, output);
  for (const runner of runners) runner.stop();
} catch (error) {
  output.progress('');
  console.error((error as Error).message);
  process.exit(1);
}
