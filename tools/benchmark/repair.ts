// The repair benchmark: one node of a cluster restarts with certificates missing from its database.
// Measures the time and the traffic until every node reports the repair as complete.
// Invariant: the nodes are separate processes with the default configuration, and every byte between
// any two of them counts, including those of ordinary rounds. An idle phase shows their share.

import { execFileSync } from 'node:child_process';
import { connectSqlite } from '../../io/store/sql/sqlite-driver.ts';
import { fillDatabase } from '../database/fill.ts';
import { untilJournaled } from '../database/journal-file.ts';
import { hashOf, issueOnce } from '../database/model-database.ts';
import { createNode } from '../load/akamu.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { untilEqual } from '../rig/cluster-status.ts';
import { Link } from '../rig/link.ts';
import { openTestbed } from '../rig/testbed.ts';
import { until } from '../rig/until.ts';
import type { Benchmark } from './benchmark.ts';
import { DIRECTORY, integer, type Values } from './options.ts';
import { figure, table } from './report.ts';

const OPTIONS = {
  records: integer('records', 1_000_000, [1_000, 10_000_000], 'records on each node'),
  lost: integer('lost', 1, [1, 2_500_000], 'certificates that one node loses'),
  nodes: integer('nodes', 3, [2, 16], 'nodes in the cluster'),
  directory: DIRECTORY,
};

type RepairOptions = Values<typeof OPTIONS>;

export const repairBenchmark: Benchmark<typeof OPTIONS, RepairResult> = {
  name: 'repair',
  summary: 'time and traffic to recover lost rows',
  options: OPTIONS,
  check({ records, lost }) {
    if (lost > records / 4) throw new Error('--lost must be at most a quarter of --records');
  },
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
  readonly bytes: number;
}

const LIMIT_MS = 3_600_000;
const POLL_MS = 250;
const CERTIFICATES = "FROM records WHERE kind = 'certificate'";

async function runRepair(
  options: RepairOptions,
  print: (line: string) => void,
): Promise<RepairResult> {
  const testbed = await openTestbed(options.directory);
  const nodes: AkamuProcess[] = [];
  for (let at = 0; at < options.nodes; at++) nodes.push(await createNode(testbed, `node${at}`));
  const links = await Promise.all(nodes.map(({ adminUrl }) => Link.open(adminUrl)));
  const first = nodes[0]!;
  try {
    await issueOnce(testbed, first.setGossip({ advertise_url: links[0]!.url }));
    print(`filling a database with ${options.records} records`);
    fillDatabase({
      file: first.databaseFile,
      count: options.records,
      seed: 1,
      hash: hashOf(first),
    });
    for (const node of nodes.slice(1)) copyData(first, node);
    for (const [at, node] of nodes.entries()) {
      const peers = links.toSpliced(at, 1).map(({ url }) => url);
      await node.setGossip({ advertise_url: links[at]!.url, peers }).startListening();
    }
    for (const node of nodes) await node.untilReady(LIMIT_MS);
    for (const node of nodes) await untilJournaled(node);
    await untilEqual(nodes);
    return { options, phases: await measure(nodes, links, options.lost, print) };
  } finally {
    for (const node of nodes) await node.kill('SIGTERM');
    for (const link of links) link.close();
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
  links: readonly Link[],
  lost: number,
  print: (line: string) => void,
): Promise<readonly Phase[]> {
  const damaged = nodes[0]!;
  const countBytes = (): number => links.reduce((sum, { bytes }) => sum + bytes, 0);
  const phase = async (what: string, isOver: () => boolean): Promise<Phase> => {
    const startMs = performance.now();
    const before = countBytes();
    await until(isOver, () => `timed out ${what}:\n${damaged.logTail()}`, LIMIT_MS, POLL_MS);
    const seconds = (performance.now() - startMs) / 1000;
    const bytes = countBytes() - before;
    print(`${what}: ${figure(seconds)} s, ${bytes} bytes`);
    return { what, seconds, bytes };
  };
  await damaged.stop();
  const stored = countRows(damaged, `SELECT 1 ${CERTIFICATES}`);
  const victims = `SELECT id ${CERTIFICATES} ORDER BY id LIMIT ${lost}`;
  countRows(damaged, `DELETE ${CERTIFICATES} AND id IN (${victims}) RETURNING 1`);
  damaged.launch();
  const phases = [
    await phase('noticing the loss', () => damaged.log().includes('records are missing')),
    await phase('repairing it', () =>
      nodes.every((node) => node.log().includes('repair complete')),
    ),
  ];
  const endMs = performance.now() + 1000 * phases[1]!.seconds;
  phases.push(await phase('idling for as long', () => performance.now() >= endMs));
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

function renderRepair({ options: { lost, records, nodes }, phases }: RepairResult): string {
  const titles = [`${lost} of ${records} records lost, ${nodes} nodes`, 'seconds', 'kB'];
  const rows = phases.map(({ what, seconds, bytes }) => [
    what,
    figure(seconds),
    figure(bytes / 1000),
  ]);
  return `${table([titles, ...rows])}\n`;
}
