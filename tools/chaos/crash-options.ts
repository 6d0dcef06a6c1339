// The command line of the crash test.
// Invariant: an invalid option ends the program.

import { parseArgs } from 'node:util';
import { integerOption, readCommandLine } from '../rig/command-line.ts';
import { DATABASE_KINDS, type DatabaseKind } from '../rig/databases.ts';

export interface CrashOptions {
  readonly kills: number;
  readonly clients: number;
  readonly seed: number;
  readonly database: DatabaseKind;
}

const USAGE = `Usage: npm run crash -- [OPTIONS]

  --kills 50         the server is killed so often
  --clients 6        that many clients meanwhile
  --seed N           the same moments again
  --database sqlite  or postgres, mariadb`;

/** Of this process. */
export function readOptions(): CrashOptions {
  return readCommandLine(USAGE, optionsIn);
}

/** Throws on an invalid option. The default seed is the time. */
function optionsIn(args: readonly string[]): CrashOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      kills: { type: 'string', default: '50' },
      clients: { type: 'string', default: '6' },
      seed: { type: 'string', default: String(Date.now() % 1_000_000) },
      database: { type: 'string', default: 'sqlite' },
    },
  });
  return {
    kills: integerOption('kills', values.kills, 1, 10_000),
    clients: integerOption('clients', values.clients, 1, 64),
    seed: integerOption('seed', values.seed, 0, 0xffff_ffff),
    database: parseDatabase(values.database),
  };
}

function parseDatabase(text: string): DatabaseKind {
  const name = DATABASE_KINDS.find((one) => one === text);
  if (name === undefined) throw new Error(`--database is one of ${DATABASE_KINDS.join(', ')}`);
  return name;
}
