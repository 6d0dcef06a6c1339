// The restore benchmark: how long `akamu restore` and `akamu backup` take, and their peak memory.
// Invariant: every build restores the same backup into an empty database, and then backs that up.
// CPU time and memory are those of the command, without a database server's.

import { execFile } from 'node:child_process';
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { createOn } from '../../server/features/certificates/queries/testing/databases.ts';
import { fillDatabase, recordsFor } from '../database/fill.ts';
import { hashOf, issueOnce } from '../database/model-database.ts';
import { createNode, programIn } from '../load/akamu.ts';
import { type AkamuProcess, ENTRY_POINT } from '../rig/akamu-process.ts';
import { childrenCpuMs, peakUnlessExited } from '../rig/process-usage.ts';
import { openTestbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { BEFORE, databaseServer, integer, type Values } from './options.ts';
import { figure, mebibytes, table } from './report.ts';

const OPTIONS = {
  certificates: integer('certificates', 100_000, [1, 3_000_000], 'certificates, with their orders'),
  databaseUrl: databaseServer('the database to restore into and back up'),
  before: BEFORE,
};

type RestoreOptions = Values<typeof OPTIONS>;

export const restoreBenchmark: Benchmark<typeof OPTIONS, RestoreResult> = {
  name: 'restore',
  summary: 'time and memory of a restore and of a backup',
  options: OPTIONS,
  run: runRestore,
  render: renderRestore,
};

interface Cost {
  readonly elapsedMs: number;
  readonly cpuMs: number;
  readonly peakBytes: number;
}

interface Costs {
  readonly backup: Cost;
  readonly restore: Cost;
}

interface RestoreResult {
  readonly certificates: number;
  readonly backupBytes: number;
  /** This build, then the one of `--before`. */
  readonly builds: readonly Costs[];
}

const SAMPLE_MS = 100;

async function runRestore(
  { certificates, databaseUrl, before }: RestoreOptions,
  print: (line: string) => void,
): Promise<RestoreResult> {
  const programs = [ENTRY_POINT, ...(before === undefined ? [] : [programIn(before)])];
  const testbed = await openTestbed();
  try {
    print(`filling a database with ${certificates} certificates`);
    // The older build makes the backup, so that both can read it.
    const program = programs.at(-1)!;
    const node = await createNode(testbed, 'node', { program });
    await issueOnce(testbed, node);
    const count = recordsFor(certificates);
    fillDatabase({ file: node.databaseFile, count, seed: 1, hash: hashOf(node) });
    const file = join(testbed.directory, 'akamu.backup');
    await measureCommand([program, 'backup', file, '--config', node.configFile]);
    rmSync(node.databaseFile);
    const builds: Costs[] = [];
    for (const each of programs) {
      print(`measuring ${each}`);
      builds.push(await measureBuild(each, node, file, databaseUrl));
    }
    return { certificates, backupBytes: statSync(file).size, builds };
  } finally {
    testbed.close();
  }
}

function renderRestore({ certificates, backupBytes, builds }: RestoreResult): string {
  const row = (name: string, unit: string, cell: (costs: Costs) => string) => [
    name,
    unit,
    ...builds.map(cell),
  ];
  const rows = (['backup', 'restore'] as const).flatMap((job) => [
    row(job, 's', (costs) => figure(costs[job].elapsedMs / 1000)),
    row(`${job}, CPU`, 's', (costs) => figure(costs[job].cpuMs / 1000)),
    row(`${job}, peak memory`, 'MiB', (costs) => mebibytes(costs[job].peakBytes)),
  ]);
  const ratio = row('restore / backup', '', ({ restore, backup }) =>
    figure(restore.elapsedMs / backup.elapsedMs),
  );
  const header = ['', '', ...['this build', 'before'].slice(0, builds.length)];
  return `${table([header, ...rows, ratio])}

${certificates} certificates; a backup of ${mebibytes(backupBytes)} MiB; Node.js ${process.versions.node}.
`;
}

async function measureBuild(
  program: string,
  node: AkamuProcess,
  file: string,
  serverUrl: string | undefined,
): Promise<Costs> {
  const database = await createOn(serverUrl);
  const config = join(node.directory, 'restored.toml');
  const copy = `${file}.copy`;
  try {
    const text = readFileSync(node.configFile, 'utf8');
    writeFileSync(config, text.replace(`sqlite://${node.databaseFile}`, database.url));
    const restore = await measureCommand([program, 'restore', file, '--config', config]);
    const backup = await measureCommand([program, 'backup', copy, '--config', config]);
    return { backup, restore };
  } finally {
    rmSync(copy, { force: true });
    await database.dispose();
  }
}

/** Rejects if the command fails. */
async function measureCommand(args: readonly string[]): Promise<Cost> {
  const beganMs = performance.now();
  const beganCpuMs = childrenCpuMs();
  const running = promisify(execFile)(process.execPath, args);
  let peakBytes = 0;
  const sampler = setInterval(() => {
    peakBytes = Math.max(peakBytes, peakUnlessExited(running.child.pid!));
  }, SAMPLE_MS);
  await running.finally(() => clearInterval(sampler));
  return { elapsedMs: performance.now() - beganMs, cpuMs: childrenCpuMs() - beganCpuMs, peakBytes };
}
