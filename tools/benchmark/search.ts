// The search benchmark: how long searches, statistics and periodic jobs take with a long history.
// Times are elapsed time, because a database server does its work in another process.

import { createOn, open } from '../../server/features/certificates/queries/testing/databases.ts';
import { addCertificates, DAILY_TASKS, searchTask } from '../database/history.ts';
import type { Benchmark } from './benchmark.ts';
import { databaseServer, integer, type Values } from './options.ts';
import { figure, table } from './report.ts';

const OPTIONS = {
  hosts: integer('hosts', 10_000, [10, 1_000_000], 'hosts that renew a 24-hour certificate daily'),
  expired: integer('expired', 1_000_000, [1, 100_000_000], 'expired certificates to add'),
  rounds: integer('rounds', 7, [1, 100], 'rounds; the fastest is printed'),
  databaseUrl: databaseServer('the database to search'),
};

type SearchOptions = Values<typeof OPTIONS>;

export const searchBenchmark: Benchmark<typeof OPTIONS, readonly Measured[]> = {
  name: 'search',
  summary: 'searches, statistics and periodic jobs, with a long history',
  options: OPTIONS,
  run: runSearch,
  render: renderSearch,
};

interface Measured {
  readonly what: string;
  readonly found: number;
  readonly fastestMs: number;
}

const TASKS = { ...DAILY_TASKS, 'part of every name': searchTask({ name: 'example' }) };
/** The certificates of these days are valid, or so recently expired that a CRL still lists them. */
const RECENT_DAYS = 3;

async function runSearch(
  { hosts, expired, databaseUrl, rounds }: SearchOptions,
  print: (line: string) => void,
): Promise<readonly Measured[]> {
  const count = RECENT_DAYS * hosts + expired;
  print(`filling a database with ${count} certificates`);
  const database = await open(await createOn(databaseUrl));
  try {
    await addCertificates(database, { hosts, revokedEvery: 101 }, 0, count);
    const searches: Measured[] = [];
    for (const [what, task] of Object.entries(TASKS)) {
      let found = 0;
      let fastestMs = Infinity;
      for (let round = 0; round < rounds; round++) {
        const beganMs = performance.now();
        found = await task(database.reader, database.store);
        fastestMs = Math.min(fastestMs, performance.now() - beganMs);
      }
      searches.push({ what, found, fastestMs });
    }
    return searches;
  } finally {
    await database.close();
  }
}

function renderSearch(searches: readonly Measured[]): string {
  const rows = searches.map(({ what, found, fastestMs }) => [what, `${found}`, figure(fastestMs)]);
  return `${table([['', 'found', 'ms'], ...rows])}\n`;
}
