// The CPU benchmark: what a command, a start and a certificate cost, and a busy node's memory.
// Invariant: builds take turns or run at the same time, so that a busy machine slows them alike.

import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { fillDatabase } from '../database/fill.ts';
import { hashOf, issueOnce } from '../database/model-database.ts';
import { programIn, startCluster } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { type Load, openClients, runFlows } from '../load/load.ts';
import { AkamuProcess, ENTRY_POINT } from '../rig/akamu-process.ts';
import { childrenCpuMs, peakResidentBytesOf, threadCpuMsOf } from '../rig/process-usage.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { BEFORE, custom, DIRECTORY, integer, type Values } from './options.ts';
import { figure, median, table } from './report.ts';

const PARTS = ['command', 'start', 'load'] as const;

const OPTIONS = {
  parts: custom('only', PARTS.join(','), 'the parts to measure', parseParts),
  nodes: integer('nodes', 1, [1, 16], 'more than one: a cluster, over plain HTTP'),
  records: integer(
    'records',
    0,
    [0, 10_000_000],
    'records to fill a single node with; a certificate has three',
  ),
  rounds: integer('rounds', 7, [1, 100], 'rounds; medians are printed'),
  flows: integer(
    'flows',
    200,
    [10, 100_000],
    'certificates per round; a warm-up runs as many rounds first',
  ),
  uid: integer('uid', 0, [0, 65_534], 'as root: run as this user, like a service'),
  before: BEFORE,
  directory: DIRECTORY,
};

type CpuOptions = Values<typeof OPTIONS>;

export const cpuBenchmark: Benchmark<typeof OPTIONS, readonly CpuRow[]> = {
  name: 'cpu',
  summary: 'CPU time of a command, a start and a certificate, and peak memory',
  options: OPTIONS,
  check({ nodes, records }) {
    if (nodes > 1 && records > 0) throw new Error('--records needs --nodes 1');
  },
  run: runCpu,
  render: renderCpu,
  json: (rows, options) => ({ options, rows }),
};

export interface CpuRow {
  readonly name: string;
  readonly unit: string;
  /** For this build, then for the one of `--before`. */
  readonly values: readonly number[];
}

interface Build {
  readonly program: string;
  readonly nodes: readonly AkamuProcess[];
}

interface Run {
  readonly options: CpuOptions;
  readonly testbed: Testbed;
  readonly builds: readonly Build[];
}

interface LoadSample {
  readonly cpuMs: number;
  readonly rate: number;
}

const LOAD: Load = { name: '10 clients', workers: 10, accounts: 10 };
/** The kernel counts the CPU time of exited processes in steps of 10 ms, too coarse for one run. */
const RUNS_PER_ROUND = 10;
const MEASURE = {
  command: measureCommands,
  start: measureStart,
  load: measureLoad,
};

async function runCpu(
  options: CpuOptions,
  print: (line: string) => void,
): Promise<readonly CpuRow[]> {
  const testbed = await openTestbed(options.directory);
  const programs = [ENTRY_POINT];
  if (options.before !== undefined) programs.push(programIn(options.before));
  const builds: (Build & { close(): Promise<void> })[] = [];
  try {
    for (const program of programs) builds.push(await openBuild(testbed, program, options));
    // Filling takes minutes, in which a node that already ran would finish its work after a start.
    if (options.nodes === 1) await Promise.all(builds.map(({ nodes }) => nodes[0]!.start()));
    if (options.uid !== 0) await switchUser({ options, testbed, builds });
    const rows: CpuRow[] = [];
    for (const part of options.parts) {
      print(`measuring: ${part}`);
      rows.push(...(await MEASURE[part]({ options, testbed, builds })));
    }
    return rows;
  } finally {
    await Promise.all(builds.map((build) => build.close()));
    testbed.close();
  }
}

function renderCpu(rows: readonly CpuRow[]): string {
  const lines = rows.map(({ name, unit, values: [now = Number.NaN, before = Number.NaN] }) => [
    name,
    unit,
    ...[now, before, now / before].map(figure),
  ]);
  return `${table([[`Node.js ${process.versions.node}`, '', 'this build', 'before', 'ratio'], ...lines])}\n`;
}

/** The parts always run in the order of `PARTS`. */
function parseParts(text: string | undefined): readonly (typeof PARTS)[number][] {
  const names: readonly string[] = text?.split(',') ?? PARTS;
  const parts = PARTS.filter((part) => names.includes(part));
  if (parts.length === names.length) return parts;
  throw new Error(`--only must list some of ${PARTS.join(',')}, not "${text}"`);
}

/** A single node is not started yet. */
async function openBuild(testbed: Testbed, program: string, { nodes: size, records }: CpuOptions) {
  if (size > 1) {
    const cluster = await startCluster(testbed, size, { program });
    return { program, nodes: cluster.nodes, close: () => cluster.close() };
  }
  const { validation, tls } = testbed;
  const directory = mkdtempSync(join(testbed.directory, 'akamu-'));
  const node = await AkamuProcess.create({ directory, validation, tls, program });
  if (records > 0) {
    // The generated records are modelled on those of a cluster node.
    node.setPeers([]);
    await issueOnce(testbed, node);
    fillDatabase({ file: node.databaseFile, count: records, seed: 1, hash: hashOf(node) });
  }
  return { program, nodes: [node], close: () => node.kill() };
}

/** The user must be able to read the builds, whose owner has filled their compile caches by now. */
async function switchUser({ options: { uid }, testbed, builds }: Run): Promise<void> {
  const nodes = builds.flatMap((build) => build.nodes);
  await Promise.all(nodes.map((node) => node.stop()));
  execFileSync('chown', ['-R', String(uid), testbed.directory]);
  for (const node of nodes) node.uid = uid;
  await Promise.all(nodes.map((node) => node.start()));
}

async function measureCommands(run: Run): Promise<CpuRow[]> {
  const rows: CpuRow[] = [];
  for (const line of ['--version', 'cert list']) {
    const values = await takeTurns(run, async ({ program, nodes }) => {
      const startMs = childrenCpuMs();
      const args = [program, ...line.split(' ')];
      const { directory: cwd, uid } = nodes[0]!;
      for (let i = 0; i < RUNS_PER_ROUND; i++) {
        await promisify(execFile)(process.execPath, args, { cwd, uid });
      }
      return (childrenCpuMs() - startMs) / RUNS_PER_ROUND;
    });
    rows.push({ name: `akamu ${line}`, unit: 'ms', values });
  }
  return rows;
}

async function measureStart(run: Run): Promise<CpuRow[]> {
  const values = await takeTurns(run, async ({ nodes }) => {
    const node = nodes[0]!;
    await node.stop();
    await node.start();
    return threadCpuMsOf([node]);
  });
  return [{ name: 'start, until ready', unit: 'ms', values }];
}

async function measureLoad(run: Run): Promise<CpuRow[]> {
  const { flows, rounds } = run.options;
  const { keyAuthorizations } = run.testbed.responder;
  const pool = new CsrPool('c');
  const measure = async ({ nodes }: Build): Promise<LoadSample> => {
    const origins = nodes.map(({ origin }) => origin);
    const clients = await openClients(LOAD, nodes[0]!.directoryUrl, keyAuthorizations, origins);
    try {
      const startMs = threadCpuMsOf(nodes);
      const { failures, elapsedMs } = await runFlows(clients, pool, { flows });
      if (failures.length > 0) throw new Error(`under load: ${failures[0]}`);
      return { cpuMs: (threadCpuMsOf(nodes) - startMs) / flows, rate: (1000 * flows) / elapsedMs };
    } finally {
      for (const client of clients) client.close();
    }
  };
  // The builds run at the same time, and take turns to start first.
  const samples = new Map<Build, LoadSample[]>(run.builds.map((build) => [build, []]));
  for (let round = 0; round < 2 * rounds; round++) {
    const builds = round % 2 === 0 ? run.builds : run.builds.toReversed();
    await Promise.all(builds.map(async (build) => samples.get(build)!.push(await measure(build))));
  }
  const medians = (key: keyof LoadSample): number[] => {
    return [...samples.values()].map((each) => median(each.slice(rounds).map((one) => one[key])));
  };
  const peaks = run.builds.map(({ nodes }) => {
    return Math.max(...nodes.map(({ pid }) => peakResidentBytesOf(pid))) / 2 ** 20;
  });
  return [
    { name: LOAD.name, unit: 'ms a certificate', values: medians('cpuMs') },
    { name: 'rate', unit: 'certificates/s', values: medians('rate') },
    { name: 'peak memory', unit: 'MiB', values: peaks },
  ];
}

/** The median for each build, after one round that fills the caches. Every second round runs backwards. */
async function takeTurns(
  { options, builds }: Run,
  measure: (build: Build) => Promise<number>,
): Promise<number[]> {
  const samples = new Map<Build, number[]>(builds.map((build) => [build, []]));
  for (let round = 0; round <= options.rounds; round++) {
    for (const build of round % 2 === 0 ? builds : builds.toReversed()) {
      samples.get(build)!.push(await measure(build));
    }
  }
  return [...samples.values()].map((values) => median(values.slice(1)));
}
