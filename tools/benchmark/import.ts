// The import benchmark: `akamu cert import` of one bundle, and then `akamu cert revoke` of all its
// certificates, while a client keeps getting certificates.
// Invariant: everything is measured from outside real processes with SQLite databases.

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { DAY_MS } from '../../core/lib/time.ts';
import { fromPem, toPem } from '../../io/pki/pem.ts';
import { parseCertificate, signCertificate } from '../../io/pki/x509/certificate.ts';
import { subjectAltName } from '../../io/pki/x509/extensions.ts';
import { generateCaKey, readCaKey } from '../../io/pki/x509/keys.ts';
import { encodeName } from '../../io/pki/x509/name.ts';
import { unwrapOrRefuse } from '../../io/pki/x509/refusal.ts';
import { MAX_REVOKED } from '../../server/features/revocation/actions.ts';
import { programIn, startCluster } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { openClients, runFlows } from '../load/load.ts';
import { type AkamuProcess, ENTRY_POINT } from '../rig/akamu-process.ts';
import { untilSettled } from '../rig/cluster-status.ts';
import {
  childrenCpuMs,
  cpuMsOf,
  peakResidentBytesOf,
  peakUnlessExited,
} from '../rig/process-usage.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { BEFORE, DIRECTORY, integer, type Values } from './options.ts';
import { figure, table } from './report.ts';

const OPTIONS = {
  records: integer(
    'records',
    10_000,
    [100, 10_000_000],
    'certificates; with more, none is revoked',
  ),
  nodes: integer('nodes', 3, [2, 16], 'nodes in the cluster'),
  before: BEFORE,
  directory: DIRECTORY,
};

type ImportOptions = Values<typeof OPTIONS>;

export const importBenchmark: Benchmark<typeof OPTIONS, readonly ImportRow[]> = {
  name: 'import',
  summary: 'an import and a mass revocation, while a client gets certificates',
  options: OPTIONS,
  run: runImport,
  render: renderImport,
};

interface Usage {
  readonly name: string;
  readonly cpuMs: number;
  /** Since the process started. */
  readonly peakBytes: number;
}

interface Measurement {
  readonly commandMs: number;
  /** From the end of the command until all nodes agree. */
  readonly settleMs: number;
  readonly orders: number;
  readonly slowestOrderMs: number;
  readonly processes: readonly Usage[];
}

export interface ImportRow extends Measurement {
  readonly job: string;
  readonly build: 'this' | 'before';
}

interface Job {
  readonly args: readonly string[];
  /** Part of the command's output if it has succeeded. */
  readonly expected: string;
}

const ORDER_PAUSE_MS = 500;
const SETTLE_MS = 600_000;

async function runImport(
  { records, nodes, before, directory }: ImportOptions,
  print: (line: string) => void,
): Promise<readonly ImportRow[]> {
  const builds = new Map<ImportRow['build'], string>([['this', ENTRY_POINT]]);
  if (before !== undefined) builds.set('before', programIn(before));
  const testbed = await openTestbed(directory);
  try {
    const rows: ImportRow[] = [];
    for (const [build, program] of builds) {
      const cluster = await startCluster(testbed, nodes, { program });
      try {
        const bundle = join(testbed.directory, `${build}.pem`);
        print(`${build}: signing ${records} certificates`);
        writeBundle(bundle, cluster.nodes[0]!, records);
        for (const [job, spec] of Object.entries(jobsFor(bundle, records))) {
          print(`${build}: akamu cert ${job}`);
          rows.push({ job, build, ...(await measure(testbed, cluster.nodes, program, spec)) });
        }
      } finally {
        await cluster.close();
      }
    }
    return rows.sort((a, b) => a.job.localeCompare(b.job));
  } finally {
    testbed.close();
  }
}

function jobsFor(bundle: string, count: number): Readonly<Record<string, Job>> {
  const revoke = {
    args: ['cert', 'revoke', '--account', 'imported', '--yes'],
    expected: `${count} certificates revoked`,
  };
  return {
    import: { args: ['cert', 'import', bundle], expected: `imported ${count} certificates` },
    ...(count <= MAX_REVOKED && { revoke }),
  };
}

function renderImport(rows: readonly ImportRow[]): string {
  const times = rows.map((row) => [
    `${row.job}, ${row.build}`,
    figure(row.commandMs / 1000),
    figure(row.settleMs / 1000),
    String(row.orders),
    figure(row.slowestOrderMs),
  ]);
  const usages = rows.flatMap(({ job, build, processes }) =>
    processes.map(({ name, cpuMs, peakBytes }) => [
      `${job}, ${build}: ${name}`,
      figure(cpuMs / 1000),
      figure(peakBytes / 2 ** 20),
    ]),
  );
  return [
    table([['job', 'command s', 'then settled s', 'orders', 'slowest order ms'], ...times]),
    `${table([['process', 'CPU s', 'peak MiB'], ...usages])}\n`,
  ].join('\n\n');
}

async function measure(
  testbed: Testbed,
  nodes: readonly AkamuProcess[],
  program: string,
  { args, expected }: Job,
): Promise<Measurement> {
  const node = nodes[0]!;
  const load = { name: 'import', workers: 1, accounts: 1 };
  const clients = await openClients(load, node.directoryUrl, testbed.responder.keyAuthorizations, [
    node.origin,
  ]);
  const pool = new CsrPool(load.name);
  const nodeCpuMs = nodes.map(({ pid }) => cpuMsOf(pid));
  const commandCpuMs = childrenCpuMs();
  const startMs = performance.now();
  const command = spawn(process.execPath, [program, ...args, '--config', node.configFile]);
  const outputs = Promise.all([text(command.stdout), text(command.stderr)]);
  const exit = once(command, 'exit').then(() => performance.now() - startMs);
  const latenciesMs: number[] = [];
  let peakBytes = 0;
  while (command.exitCode === null && command.signalCode === null) {
    peakBytes = Math.max(peakBytes, peakUnlessExited(command.pid!));
    const run = await runFlows(clients, pool, { flows: 1 });
    if (run.failures.length > 0) throw new Error(run.failures[0]);
    latenciesMs.push(...run.latenciesMs);
    await Promise.race([exit, sleep(ORDER_PAUSE_MS)]);
  }
  for (const client of clients) client.close();
  const output = (await outputs).join('');
  if (!output.includes(expected)) throw new Error(output);
  return {
    commandMs: await exit,
    settleMs: await untilSettled(nodes, SETTLE_MS),
    orders: latenciesMs.length,
    slowestOrderMs: Math.max(...latenciesMs),
    processes: [
      { name: 'command', cpuMs: childrenCpuMs() - commandCpuMs, peakBytes },
      ...nodes.map(({ pid }, index) => ({
        name: `node ${index}`,
        cpuMs: cpuMsOf(pid) - nodeCpuMs[index]!,
        peakBytes: peakResidentBytesOf(pid),
      })),
    ],
  };
}

/** Signs with the node's own key, as the software before Akamu would have. */
function writeBundle(file: string, node: AkamuProcess, count: number): void {
  const key = unwrapOrRefuse(readCaKey(readFileSync(join(node.caDirectory, 'key.pem'), 'utf8')));
  const { subject } = parseCertificate(fromPem(readFileSync(node.issuerFile, 'utf8'))[0]!.der);
  const { spki } = generateCaKey('ec:P-256', randomBytes).publicKey;
  for (let index = 0; index < count; index++) {
    const value = `host${index}.bench.test`;
    const plan = {
      serial: randomBytes(19),
      issuer: subject,
      subject: encodeName({ commonName: value }),
      notBeforeMs: Date.now() - DAY_MS,
      notAfterMs: Date.now() + (30 + (index % 60)) * DAY_MS,
      spki,
      extensions: [subjectAltName([{ type: 'dns', value }], 'not critical')],
    };
    appendFileSync(file, toPem('CERTIFICATE', signCertificate(plan, key)));
  }
}
