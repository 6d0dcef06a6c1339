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
import { type AkamuProcess, ENTRY_POINT } from '../rig/akamu-process.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { BEFORE, databaseServer, integers, type Values } from './options.ts';
import { figure, table } from './report.ts';
import { timeJobs } from './wait-jobs.ts';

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

/** The older build comes first, because it may not open the database after this one. */
async function measureSize(testbed: Testbed, size: number, { databaseUrl, before }: WaitsOptions) {
  const programs = [...(before === undefined ? [] : [programIn(before)]), ENTRY_POINT];
  const database = await createOn(databaseUrl);
  const settings = { program: programs[0], hasEst: true };
  const model = await createNode(testbed, 'node', settings);
  const file = await backUpFilled(testbed, model, size);
  const node = await createNode(testbed, 'node', { ...settings, databaseUrl: database.url });
  const columns: Column[] = [];
  try {
    const output = await node.command('restore', file);
    if (!/restored/i.test(output)) throw new Error(output);
    for (const [turn, program] of programs.entries()) {
      const elapsedMs: Column['elapsedMs'] = {};
      const time = async <T>(what: string, job: () => Promise<T>): Promise<T> => {
        // Otherwise a read would wait for the pause after the sync of the one before.
        await sleep(LIMITS.barrierPauseMs);
        const beganMs = performance.now();
        const result = await job();
        elapsedMs[what] = performance.now() - beganMs;
        return result;
      };
      if (program === ENTRY_POINT) node.upgrade();
      await time('serve, until ready', () => node.start());
      await timeJobs({ testbed, node, program, turn }, time);
      await node.stop();
      columns.push({ title: program === ENTRY_POINT ? String(size) : 'before', elapsedMs });
    }
    return columns;
  } finally {
    await node.kill('SIGKILL');
    await database.dispose();
  }
}

/** A backup can be restored into any kind of database. */
async function backUpFilled(testbed: Testbed, node: AkamuProcess, size: number): Promise<string> {
  await issueOnce(testbed, node);
  fillDatabase({ file: node.databaseFile, count: recordsFor(size), seed: 1, hash: hashOf(node) });
  const file = join(testbed.directory, 'akamu.backup');
  await runAkamu(['backup', file, '--config', node.configFile], node.directory);
  rmSync(node.databaseFile);
  return file;
}

function renderWaits(columns: readonly Column[]): string {
  const jobs = Object.entries(columns.at(-1)!.elapsedMs).sort(([, a], [, b]) => b - a);
  const rows = jobs.map(([what]) => [
    what.slice(0, NAME_WIDTH),
    '',
    ...columns.map(({ elapsedMs }) => figure(elapsedMs[what])),
  ]);
  return `${table([['ms, by certificates', '', ...columns.map(({ title }) => title)], ...rows])}\n`;
}
