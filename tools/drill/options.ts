// The command line of `npm run drill`.

import { existsSync, readdirSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { ENTRY_POINT } from '../rig/akamu-process.ts';
import { integerOption } from '../rig/command-line.ts';
import { type Command, parseCommand, STEPS } from './run.ts';
import { readSequence, type Setup } from './sequence.ts';

export const USAGE: string = `Usage: npm run drill -- [FILE...] [OPTIONS]

Replays these sequences, or all in tools/drill/sequences.

  --seed N        run the sequence of this seed instead
  --minutes N     search for this long, from --seed or a fresh seed
  --shrink N      spend up to N more runs on shrinking each failure (default: 0)
  --out DIR       where to save failing sequences (default: drill-failures)
  --jobs N        sequences to run at once (default: 2)
  --checkout DIR  test this built checkout
  --verbose       print every command and its output

Steps:
${STEPS.map(({ name }) => `  ${name}`).join('\n')}`;

export interface Replay {
  readonly name: string;
  readonly setup: Setup;
  readonly commands: readonly Command[];
}

export interface Options {
  readonly replays: readonly Replay[];
  /** Set for a search. */
  readonly firstSeed: number | undefined;
  readonly minutes: number;
  readonly maxShrinkRuns: number;
  readonly out: string;
  readonly jobs: number;
  readonly program: string;
  readonly isVerbose: boolean;
}

const KEPT = fileURLToPath(new URL('./sequences', import.meta.url));
const MAX_SEED = 2 ** 30;
const TEXT = { type: 'string' } as const;
const OPTIONS = {
  seed: TEXT,
  minutes: TEXT,
  shrink: TEXT,
  out: TEXT,
  jobs: TEXT,
  checkout: TEXT,
  verbose: { type: 'boolean' },
} as const;

export function readOptions(args: readonly string[]): Options {
  const { values, positionals } = parseArgs({
    args: [...args],
    options: OPTIONS,
    allowPositionals: true,
  });
  const seed = values.seed ?? (values.minutes && `${Date.now() % MAX_SEED}`);
  if (seed && positionals.length > 0) throw new Error('either replay files, or search seeds');
  const program = values.checkout ? resolve(values.checkout, 'dist/server/main.js') : ENTRY_POINT;
  if (!existsSync(program)) throw new Error(`${program} does not exist; build that checkout first`);
  const files =
    positionals.length > 0 ? positionals : readdirSync(KEPT).map((name) => join(KEPT, name));
  return {
    replays: files.map(readReplay),
    firstSeed: seed === undefined ? undefined : integerOption('seed', seed, 0, 2 * MAX_SEED),
    minutes: integerOption('minutes', values.minutes ?? '0', 0, 600),
    maxShrinkRuns: integerOption('shrink', values.shrink ?? '0', 0, 1000),
    out: values.out ?? 'drill-failures',
    jobs: integerOption('jobs', values.jobs ?? '2', 1, 32),
    program,
    isVerbose: values.verbose ?? false,
  };
}

function readReplay(file: string): Replay {
  const { setup, steps } = readSequence(file);
  return { name: basename(file, '.toml'), setup, commands: steps.map(parseCommand) };
}
