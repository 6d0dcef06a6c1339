// The repair benchmark: one of three nodes restarts with a certificate missing from its database.
// Measures the time until every node reports the repair as complete.
// Invariant: the nodes are separate processes with the default configuration.

import { execFileSync } from 'node:child_process';
import { connectSqlite } from '../../io/store/sql/sqlite-driver.ts';
import { fillDatabase } from '../database/fill.ts';
import { untilJournaled } from '../database/journal-file.ts';
import { hashOf, issueOnce } from '../database/model-database.ts';
import { createNode } from '../load/akamu.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { untilEqual } from '../rig/cluster-status.ts';
import { openTestbed } from '../rig/testbed.ts';
import { until } from '../rig/until.ts';
import type { Benchmark } from './benchmark.ts';
import { DIRECTORY, integer, type Values } from './options.ts';
import { figure, table } from './report.ts';

const OPTIONS = {
  records: integer('records', 1_000_000, [1_000, 10_000_000], 'records on each node'),
  directory: DIRECTORY,
};

type RepairOptions = Values<typeof OPTIONS>;

export const repairBenchmark: Benchmark<typeof OPTIONS, RepairResult> = {
  name: 'repair',
  summary: 'the time to notice and recover a lost record',
  options: OPTIONS,
  run: runRepair,
  render: renderRepair,
};

export interface RepairResult {
  readonly options: RepairOptions;
  readonly phases: readonly Phase[];
}

interface Phase {
  readonly what: string;
  readonly seconds: number;
}

const NODES = 3;
const LIMIT_MS = 3_600_000;
const POLL_MS = 250;
const CERTIFICATES = "FROM records WHERE kind = 'certificate'";

async function runRepair(
  options: RepairOptions,
  print: (line: string) => void,
): Promise<RepairResult> {
  const testbed = await openTestbed(options.directory);
  const nodes: AkamuProcess[] = [];
  for (let at = 0; at < NODES; at++) nodes.push(await createNode(testbed, `node${at}`));
  const first = nodes[0]!;
  try {
    await issueOnce(testbed, first);
    print(`filling a database with ${options.records} records`);
    fillDatabase({
      file: first.databaseFile,
      count: options.records,
      seed: 1,
      hash: hashOf(first),
    });
    for (const node of nodes.slice(1)) copyData(first, node);
    for (const node of nodes) await node.setPeers(nodes).startListening();
    for (const node of nodes) await node.untilReady(LIMIT_MS);
    for (const node of nodes) await untilJournaled(node);
    await untilEqual(nodes);
    return { options, phases: await measure(nodes, print) };
  } finally {
    for (const node of nodes) await node.kill('SIGTERM');
    testbed.close();
  }
}

/** Much faster than a join. Without its node keys, the copy starts as a new node. */
function copyData(from: AkamuProcess, to: AkamuProcess): void {
  to.copyCa(from.caDirectory);
  // Closing the file in this process would drop the locks of any connection that it holds.
  execFileSync('cp', [from.databaseFile, to.databaseFile]);
  countRows(to, "DELETE FROM meta WHERE key LIKE 'node-key/%' RETURNING 1");
}

async function measure(
  nodes: readonly AkamuProcess[],
  print: (line: string) => void,
): Promise<readonly Phase[]> {
  const damaged = nodes[0]!;
  const phase = async (what: string, isOver: () => boolean): Promise<Phase> => {
    const startMs = performance.now();
    await until(isOver, () => `timed out ${what}:\n${damaged.logTail()}`, LIMIT_MS, POLL_MS);
    const seconds = (performance.now() - startMs) / 1000;
    print(`${what}: ${figure(seconds)} s`);
    return { what, seconds };
  };
  await damaged.stop();
  const stored = countRows(damaged, `SELECT 1 ${CERTIFICATES}`);
  const victim = `SELECT min(id) ${CERTIFICATES}`;
  countRows(damaged, `DELETE ${CERTIFICATES} AND id = (${victim}) RETURNING 1`);
  damaged.launch();
  const phases = [
    await phase('noticing the loss', () => damaged.log().includes('records are missing')),
    await phase('repairing it', () =>
      nodes.every((node) => node.log().includes('repair complete')),
    ),
  ];
  await damaged.stop();
  const missing = stored - countRows(damaged, `SELECT 1 ${CERTIFICATES}`);
  if (missing !== 0) throw new Error(`${missing} certificates are still missing`);
  return phases;
}

/** Runs a statement on a stopped node's database, and counts the rows that it returns. */
function countRows({ databaseFile }: AkamuProcess, sql: string): number {
  const database = connectSqlite(databaseFile);
  try {
    return database.prepare(sql).all().length;
  } finally {
    database.close();
  }
}

function renderRepair({ options, phases }: RepairResult): string {
  const titles = [`one of ${options.records} records lost`, 'seconds'];
  const rows = phases.map(({ what, seconds }) => [what, figure(seconds)]);
  return `${table([titles, ...rows])}\n`;
}
