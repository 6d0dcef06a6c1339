// The command line of the test runner.
// Invariant: the default seed is fixed, so two runs try the same inputs.

import { parseArgs } from 'node:util';
import { integerOption, readCommandLine } from '../rig/command-line.ts';
import { type Chosen, chooseTests, SELECTIONS, type Selection } from './files.ts';

/** The options that a test process needs. */
export interface WorkerOptions {
  readonly seed: number;
  /** Undefined: each property keeps its own number of runs. */
  readonly runs: number | undefined;
  /** Whether to name each property, with the number of cases that it ran. */
  readonly listsLaws: boolean;
  /** The name of the one test to run. */
  readonly only: string | undefined;
}

export interface Options extends WorkerOptions, Chosen {
  readonly selection: Selection;
  /** Whether to store the measured times for scheduling later runs. */
  readonly isRecording: boolean;
  readonly isVerbose: boolean;
}

const USAGE = `Usage: npm test -- [PATTERN...] [OPTIONS]           all but the slow tests
       npm run test:all -- [PATTERN...] [OPTIONS]   all tests
       npm run test:laws -- [PATTERN...] [OPTIONS]  the CRDT property tests

  PATTERN      a path, or a regular expression for the paths of test files
  --only NAME  run only the test with this name
  --seed N     the seed of all property tests (default: 1)
  --runs N     random cases for each CRDT law, and for every other property
               that does not set its own count
  --verbose    show every file's output, counterexamples and skipped tests
  --record     update the times by which test files are scheduled`;

/** Reads the arguments of this process, and exits if they are invalid. */
export function readOptions(): Options {
  return readCommandLine(USAGE, parseOptions);
}

function parseOptions(args: readonly string[]): Options {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      select: { type: 'string', default: 'quick' },
      seed: { type: 'string', default: '1' },
      runs: { type: 'string' },
      only: { type: 'string' },
      verbose: { type: 'boolean', default: false },
      record: { type: 'boolean', default: false },
    },
  });
  const selection = SELECTIONS.find((name) => name === values.select);
  if (selection === undefined) throw new Error(`--select must be one of ${SELECTIONS.join(', ')}`);
  return {
    selection,
    ...chooseTests(selection, positionals),
    seed: integerOption('seed', values.seed, 0, 0x7fff_ffff),
    runs: values.runs === undefined ? undefined : integerOption('runs', values.runs, 1, 1e9),
    listsLaws: selection === 'laws',
    only: values.only,
    isRecording: values.record,
    isVerbose: values.verbose,
  };
}
