// The waits benchmark: each command, console page and protocol, on a small and a large database.
// Invariant: each job is timed once, soon after a start, because that is what a person waits for.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LIMITS } from '../../core/lib/limits.ts';
import { createOn } from '../../server/features/certificates/queries/testing/databases.ts';
import { fillDatabase, recordsFor } from '../database/fill.ts';
import { hashOf, issueOnce } from '../database/model-database.ts';
import { createNode, programIn } from '../load/akamu.ts';
import { runAkamu } from '../rig/akamu-command.ts';
import { ENTRY_POINT } from '../rig/akamu-process.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { BEFORE, databaseServer, integers, type Values } from './options.ts';
import { figure, table } from './report.ts';
import { type Subject, type Time, timeJobs } from './wait-jobs.ts';

const OPTIONS = {
  sizes: integers('certificates', [1_000, 100_000], [100, 1_000_000], 'sizes of the database'),
  databaseUrl: databaseServer("the node's database"),
  before: BEFORE,
};

type WaitsOptions = Values<typeof OPTIONS>;

/** One build on one database. */
interface Column {
  readonly title: string;
  readonly elapsedMs: Record<string, number>;
}

export const waitsBenchmark: Benchmark<typeof OPTIONS, readonly Column[]> = {
  name: 'waits',
  summary: 'the time of each command, console page and protocol, slowest first',
  options: OPTIONS,
  run: runWaits,
  render: renderWaits,
};

/** All nodes have this directory, and so the same CA. */
const NODE = 'node';
const NAME_WIDTH = 44;

async function runWaits(options: WaitsOptions, print: (line: string) => void) {
  const columns: Column[] = [];
  for (const size of options.sizes) {
    print(`${size} certificates`);
    const testbed = await openTestbed();
    columns.push(...(await measureSize(testbed, size, options).finally(testbed.close)));
  }
  return columns;
}

/** This build comes first, because its checks would report certificates that the other has issued. */
async function measureSize(testbed: Testbed, size: number, { databaseUrl, before }: WaitsOptions) {
  const programs = [ENTRY_POINT, ...(before === undefined ? [] : [programIn(before)])];
  const file = await backUpFilled(testbed, size);
  const database = await createOn(databaseUrl);
  const columns: Column[] = [];
  try {
    for (const [turn, program] of programs.entries()) {
      const settings = { program, hasEst: true, databaseUrl: database.url };
      const node = await createNode(testbed, NODE, settings);
      if (turn === 0)
        await runAkamu(['restore', file, '--config', node.configFile], node.directory);
      const elapsedMs = await measure({ testbed, node, program, turn }).finally(() => node.stop());
      columns.push({ title: turn === 0 ? String(size) : 'before', elapsedMs });
    }
    return columns;
  } finally {
    await database.dispose();
  }
}

async function measure(subject: Subject): Promise<Column['elapsedMs']> {
  const elapsedMs: Column['elapsedMs'] = {};
  const time: Time = async (what, job) => {
    // Otherwise a read would wait for the pause after the sync of the one before.
    await sleep(LIMITS.barrierPauseMs);
    const beganMs = performance.now();
    const result = await job();
    elapsedMs[what] = performance.now() - beganMs;
    return result;
  };
  await time('serve, until ready', () => subject.node.start());
  await timeJobs(subject, time);
  return elapsedMs;
}

/** A backup can be restored into any kind of database. */
async function backUpFilled(testbed: Testbed, size: number): Promise<string> {
  const node = await createNode(testbed, NODE);
  await issueOnce(testbed, node);
  fillDatabase({ file: node.databaseFile, count: recordsFor(size), seed: 1, hash: hashOf(node) });
  const file = join(testbed.directory, 'akamu.backup');
  await runAkamu(['backup', file, '--config', node.configFile], node.directory);
  rmSync(node.databaseFile);
  return file;
}

function renderWaits(columns: readonly Column[]): string {
  const jobs = Object.entries(columns.findLast(({ title }) => title !== 'before')!.elapsedMs).sort(
    ([, a], [, b]) => b - a,
  );
  const rows = jobs.map(([what]) => [
    what.slice(0, NAME_WIDTH),
    '',
    ...columns.map(({ elapsedMs }) => figure(elapsedMs[what])),
  ]);
  return `${table([['ms, by certificates', '', ...columns.map(({ title }) => title)], ...rows])}\n`;
}
