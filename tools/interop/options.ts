// The command line of `npm run interop`.
// Invariant: an invalid option ends the program.

import { parseArgs } from 'node:util';
import { integerOption, readCommandLine } from '../rig/command-line.ts';

export interface Options {
  /** Runs only the scenarios whose title contains this text. */
  readonly word: string;
  /** With several nodes, clients go through a random balancer. */
  readonly nodes: number;
  /** How often each scenario is run. */
  readonly times: number;
}

const USAGE = `Usage: npm run interop -- [WORD] [OPTIONS]

  WORD        run only the scenarios with this word in their title
  --nodes N   number of nodes, behind a random load balancer (default: 1)
  --times N   how many times to run each scenario (default: 1)`;

/** Parses the arguments of this process. */
export function readOptions(): Options {
  return readCommandLine(USAGE, optionsIn);
}

/** Throws on an invalid option. */
function optionsIn(args: readonly string[]): Options {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      nodes: { type: 'string', default: '1' },
      times: { type: 'string', default: '1' },
    },
  });
  const [word = '', ...more] = positionals;
  if (more.length > 0)
    throw new Error(`write words that belong together in quotes: "${positionals.join(' ')}"`);
  return {
    word,
    nodes: integerOption('nodes', values.nodes, 1, 7),
    times: integerOption('times', values.times, 1, 10_000),
  };
}
