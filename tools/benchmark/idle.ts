// The idle benchmark: what a node with many valid, revoked and uncovered imported certificates costs
// while nothing changes, relative to an empty node.
// Invariant: all nodes are measured at the same time, so that a busy machine slows them alike.

import { X509Certificate } from 'node:crypto';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fillDatabase } from '../database/fill.ts';
import { hashOf, issueModel } from '../database/model-database.ts';
import { createNode, programIn, sumOfMetric } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { issueAt } from '../load/load.ts';
import { type AkamuOptions, AkamuProcess } from '../rig/akamu-process.ts';
import { getText } from '../rig/connection.ts';
import { cpuMsOf, residentBytesOf } from '../rig/process-usage.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { BEFORE, DIRECTORY, integer, type Values } from './options.ts';
import { figure, mebibytes, table } from './report.ts';

const OPTIONS = {
  entries: integer(
    'entries',
    100_000,
    [100, 1_000_000],
    'certificates of each kind: valid, revoked, and imported without a CRL',
  ),
  seconds: integer('seconds', 300, [1, 86_400], 'length of the measurement'),
  before: BEFORE,
  directory: DIRECTORY,
};

type IdleOptions = Values<typeof OPTIONS>;

export const idleBenchmark: Benchmark<typeof OPTIONS, readonly IdleRow[]> = {
  name: 'idle',
  summary: 'an idle node with many certificates, relative to an empty one',
  options: OPTIONS,
  run: runIdle,
  render: renderIdle,
  json: (rows, options) => ({ options, rows }),
};

export interface IdleRow {
  readonly name: string;
  readonly cpuMsPerMinute: number;
  readonly residentBytes: number;
}

const POLL_MS = 10_000;
const MAX_START_MS = 3_600_000;
/** A scan makes more queries than this between two polls. */
const QUIET_READS = 5;
/** A slow health check pauses for up to this long, which would hide its later runs. */
const SETTLE_MS = 300_000;
/** The findings of the two slowest checks. */
const FINDINGS = ['imports-uncovered', 'certificates-overdue'];

/** The first row is that of the empty node. */
async function runIdle(
  { entries, seconds, before, directory }: IdleOptions,
  print: (line: string) => void,
): Promise<readonly IdleRow[]> {
  const testbed = await openTestbed(directory);
  const model = await createNode(testbed, 'model');
  const nodes = new Map<string, AkamuProcess>();
  // In single-node mode, because a cluster node refuses to run beside a copy of its database.
  const add = async (name: string, options: Partial<AkamuOptions> = {}): Promise<AkamuProcess> => {
    const node = await AkamuProcess.create({
      directory: join(testbed.directory, name),
      validation: testbed.validation,
      tls: false,
      ...options,
    });
    nodes.set(name, node);
    return node;
  };
  try {
    print(`filling a database with ${3 * entries} certificates`);
    await fill(testbed, model, 3 * entries);
    // It creates its own CA, because a CA that has run before refuses an empty database.
    await add('empty');
    const caFrom = model.caDirectory;
    const full = [await add('full', { caFrom })];
    if (before !== undefined)
      full.push(await add('before', { caFrom, program: programIn(before) }));
    for (const node of full) copyFileSync(model.databaseFile, node.databaseFile);
    print('waiting for the scans that follow a start');
    for (const node of nodes.values()) await node.start();
    for (const node of full) await untilIdle(node);
    await sleep(SETTLE_MS);
    print(`measuring for ${seconds} s`);
    return await Promise.all([...nodes].map(([name, { pid }]) => measure(name, pid, seconds)));
  } finally {
    await Promise.all([model, ...nodes.values()].map((node) => node.kill()));
    testbed.close();
  }
}

function renderIdle(rows: readonly IdleRow[]): string {
  const lines = rows.map(({ name, cpuMsPerMinute, residentBytes }) => [
    name,
    figure(cpuMsPerMinute),
    figure(cpuMsPerMinute / rows[0]!.cpuMsPerMinute),
    mebibytes(residentBytes),
  ]);
  const header = [`Node.js ${process.versions.node}`, 'CPU ms a minute', 'ratio to empty', 'MiB'];
  return `${table([header, ...lines])}\n`;
}

/** A node verifies its newest valid and its newest revoked certificate, so those two are real. */
async function fill(testbed: Testbed, node: AkamuProcess, certificates: number): Promise<void> {
  await node.start();
  await issueModel(testbed, node);
  const pem = await issueAt(testbed, node, new CsrPool('revoked').take());
  const output = await node.command('revoke', new X509Certificate(pem).serialNumber);
  if (!output.includes('is revoked')) throw new Error(output);
  await node.stop();
  // There is an account for every hundred certificates.
  const count = certificates + Math.ceil(certificates / 100);
  fillDatabase({ file: node.databaseFile, count, seed: 1, hash: hashOf(node), isMixed: true });
}

async function untilIdle(node: AkamuProcess): Promise<void> {
  let lastReads = -Infinity;
  for (let waitedMs = 0; waitedMs < MAX_START_MS && node.isRunning; waitedMs += POLL_MS) {
    await sleep(POLL_MS);
    const metrics = (await getText(`${node.adminUrl}/metrics`)) ?? '';
    const reads = sumOfMetric(metrics, 'akamu_store_reads_total') ?? 0;
    const isChecked = FINDINGS.every((code) => new RegExp(`"${code}".* 1$`, 'm').test(metrics));
    if (isChecked && reads - lastReads <= QUIET_READS) return;
    lastReads = reads;
  }
  throw new Error(`the node did not become idle:\n${node.logTail()}`);
}

async function measure(name: string, pid: number, seconds: number): Promise<IdleRow> {
  const startMs = cpuMsOf(pid);
  await sleep(seconds * 1000);
  const cpuMsPerMinute = ((cpuMsOf(pid) - startMs) * 60) / seconds;
  return { name, cpuMsPerMinute, residentBytes: residentBytesOf(pid) };
}
