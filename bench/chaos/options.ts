// The command line of the cluster test.
// Invariant: a wrong option ends the program.

import { parseArgs } from 'node:util';
import { integerOption, readCommandLine } from '../rig/command-line.ts';
import { DATABASE_KINDS, type DatabaseKind } from './databases.ts';
import { FAULT_NAMES } from './nemesis.ts';

export interface Options {
  /** Things clients do from beginning to end while nothing is wrong. */
  readonly flows: number;
  readonly clients: number;
  /** For how long faults follow one another; 0: none. */
  readonly seconds: number;
  readonly faults: readonly string[];
  /** Inject each fault once, however long that takes, instead of at random for `seconds`. */
  readonly isEachOnce: boolean;
  readonly seed: number;
  readonly databases: readonly DatabaseKind[];
  /** The package of an earlier release, which the nodes are upgraded from. */
  readonly from: string | undefined;
}

const USAGE = `Usage: npm run cluster -- [OPTIONS]

  --flows 500      what clients do from beginning to end, before any fault
  --clients 10     so many at once
  --seconds 120    how long faults follow one another; 0: none
  --faults kill,restart
                   only these faults (default: all)
  --each           each fault once, instead of at random for --seconds
  --seed N         the same faults again
  --databases sqlite,postgres,mariadb
                   of the nodes, in turn
  --from FILE.tgz  the nodes begin as that release, and are upgraded`;

/** Of this process. */
export function readOptions(): Options {
  return readCommandLine(USAGE, optionsIn);
}

/** Throws for anything that is not such an option. The default seed is the time. */
function optionsIn(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      flows: { type: 'string', default: '500' },
      clients: { type: 'string', default: '10' },
      seconds: { type: 'string', default: '120' },
      faults: { type: 'string', default: FAULT_NAMES.join(',') },
      each: { type: 'boolean', default: false },
      seed: { type: 'string', default: String(Date.now() % 1_000_000) },
      databases: { type: 'string', default: DATABASE_KINDS.join(',') },
      from: { type: 'string' },
    },
  });
  return {
    flows: integerOption('flows', values.flows, 1, 100_000),
    clients: integerOption('clients', values.clients, 1, 64),
    seconds: integerOption('seconds', values.seconds, 0, 86_400),
    faults: listOf('faults', values.faults, FAULT_NAMES),
    isEachOnce: values.each,
    seed: integerOption('seed', values.seed, 0, 0xffff_ffff),
    databases: listOf('databases', values.databases, DATABASE_KINDS),
    from: values.from,
  };
}

function listOf<T extends string>(option: string, list: string, known: readonly T[]): readonly T[] {
  return list.split(',').map((text) => {
    const found = known.find((each) => each === text);
    if (found !== undefined) return found;
    throw new Error(`--${option} lists some of ${known.join(', ')}, not "${text}"`);
  });
}
