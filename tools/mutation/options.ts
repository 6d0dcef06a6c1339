// The command line of `npm run mutate`.

import { existsSync, realpathSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT } from '../../sim/cli/revision.ts';
import { integerOption } from '../rig/command-line.ts';
import { SHELL } from './shell/copy.ts';

export const USAGE: string = `Usage: npm run mutate -- [PATH...] [OPTIONS]

Plants mechanical mutants, and reports how many are caught: in core/ by the
default swarm, and in io/ and server/ by their quick tests. A PATH is a folder,
a file or FILE:LINE, such as io/store (default: core). A line can have several
sites.

  --seed N        picks the sample of mutants (default: 1)
  --mutants N     the size of the sample (default: 100)
  --seeds N       the size of the swarm (default: 40)
  --from N        the swarm's first seed (default: 1)
  --jobs N        runs at the same time (default: one for each core)
  --checkout DIR  score this checkout, after npm ci
  --unreached     also list every site that nothing reaches; add --mutants 0
                  for only that
  --verbose       also list the caught mutants, each with its failure

Survivors do not change the exit code. In io/ and server/, a survivor or
--unreached takes a run of every quick test.`;

export interface Options {
  readonly paths: readonly string[];
  /** Whether the paths are in the shell, and not in the core. */
  readonly isShell: boolean;
  readonly seed: number;
  readonly mutants: number;
  readonly seeds: number;
  readonly from: number;
  readonly jobs: number;
  readonly checkout: string;
  readonly listsUnreached: boolean;
  readonly isVerbose: boolean;
}

const MAX_SEED = 2 ** 31;
const TEXT = { type: 'string' } as const;
const FLAG = { type: 'boolean' } as const;
const OPTIONS = {
  seed: TEXT,
  mutants: TEXT,
  seeds: TEXT,
  from: TEXT,
  jobs: TEXT,
  checkout: TEXT,
  unreached: FLAG,
  verbose: FLAG,
} as const;

export function readOptions(args: readonly string[]): Options {
  const { values, positionals } = parseArgs({
    args: [...args],
    options: OPTIONS,
    allowPositionals: true,
  });
  const checkout = values.checkout ?? ROOT;
  if (!existsSync(join(checkout, 'sim/run.ts')) || !existsSync(join(checkout, 'node_modules')))
    throw new Error(`${checkout} is not a checkout of Akamu in which npm ci has run`);
  const paths = positionals.map((path) => relative(checkout, resolve(checkout, path)) || '.');
  const missing = paths.find((path) => !existsSync(join(checkout, path.replace(/:\d+$/, ''))));
  if (missing !== undefined) throw new Error(`${missing} does not exist in ${checkout}`);
  const isShell = paths.some((path) => SHELL.test(path));
  if (isShell && paths.some((path) => /^core\b/.test(path)))
    throw new Error('score core/ in one command, and io/ and server/ in another');
  if (isShell && (values.seeds ?? values.from) !== undefined)
    throw new Error('--seeds and --from apply only to core/; --seed picks the sample');
  const mutants = integerOption('mutants', values.mutants ?? '100', 0, 10_000);
  if (mutants === 0 && !values.unreached) throw new Error('--mutants 0 needs --unreached');
  return {
    paths,
    isShell,
    seed: integerOption('seed', values.seed ?? '1', 0, MAX_SEED),
    mutants,
    seeds: integerOption('seeds', values.seeds ?? '40', 1, 10_000),
    from: integerOption('from', values.from ?? '1', 0, MAX_SEED),
    jobs: integerOption('jobs', values.jobs ?? `${availableParallelism()}`, 1, 256),
    checkout: realpathSync(checkout),
    listsUnreached: values.unreached ?? false,
    isVerbose: values.verbose ?? false,
  };
}
