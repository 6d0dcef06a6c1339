// The search benchmark: how long searches, statistics and periodic jobs take, before and after expired
// certificates are added.
// Invariant: both databases are measured in alternation, and their ratio is the result. Times are elapsed
// time, because a database server does its work in another process.

import {
  createOn,
  type Database,
  open,
} from '../../server/features/certificates/queries/testing/databases.ts';
import { addCertificates, DAILY_TASKS, searchTask, type Task } from '../database/history.ts';
import type { Benchmark } from './benchmark.ts';
import { databaseServer, integer, type Values } from './options.ts';
import { figure, table } from './report.ts';

const OPTIONS = {
  hosts: integer('hosts', 10_000, [10, 1_000_000], 'hosts that renew a 24-hour certificate daily'),
  expired: integer('expired', 1_000_000, [1, 100_000_000], 'expired certificates to add'),
  rounds: integer('rounds', 7, [1, 100], 'alternating rounds; the fastest is printed'),
  databaseUrl: databaseServer('the database to search'),
};

type SearchOptions = Values<typeof OPTIONS>;

export const searchBenchmark: Benchmark<typeof OPTIONS, SearchResult> = {
  name: 'search',
  summary: 'searches, statistics and periodic jobs, with and without a long history',
  options: OPTIONS,
  run: runSearch,
  render: renderSearch,
};

export interface SearchResult {
  readonly options: SearchOptions;
  readonly searches: readonly Measured[];
}

/** Each list has the value without history, then the value with it. */
interface Measured {
  readonly what: string;
  readonly found: readonly number[];
  readonly fastestMs: readonly number[];
}

const TASKS = { ...DAILY_TASKS, 'part of every name': searchTask({ name: 'example' }) };
/** A CRL lists certificates for two days after they expire, so both databases have those. */
const RECENT_DAYS = 3;

async function runSearch(
  options: SearchOptions,
  print: (line: string) => void,
): Promise<SearchResult> {
  const { hosts, expired, databaseUrl, rounds } = options;
  const databases: Awaited<ReturnType<typeof open>>[] = [];
  try {
    for (const count of [RECENT_DAYS * hosts, RECENT_DAYS * hosts + expired]) {
      print(`filling a database with ${count} certificates`);
      const database = await open(await createOn(databaseUrl));
      databases.push(database);
      await addCertificates(database, { hosts, revokedEvery: 101 }, 0, count);
    }
    const searches: Measured[] = [];
    for (const [what, task] of Object.entries(TASKS)) {
      searches.push({ what, ...(await measure(task, databases, rounds)) });
    }
    return { options, searches };
  } finally {
    for (const database of databases) await database.close();
  }
}

async function measure(
  task: Task,
  databases: readonly Database[],
  rounds: number,
): Promise<Omit<Measured, 'what'>> {
  const found: number[] = [];
  const fastestMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    for (const [at, { reader, store }] of databases.entries()) {
      const beganMs = performance.now();
      found[at] = await task(reader, store);
      fastestMs[at] = Math.min(fastestMs[at] ?? Infinity, performance.now() - beganMs);
    }
  }
  return { found, fastestMs };
}

function renderSearch({ options, searches }: SearchResult): string {
  const rows = searches.map(({ what, found, fastestMs: [before, after] }) => {
    return [what, found.join('; '), ...[before, after, after! / before!].map(figure)];
  });
  const titles = [`${options.hosts} hosts`, 'found', 'ms', `with ${options.expired} more`, 'ratio'];
  return `${table([titles, ...rows])}\n`;
}
