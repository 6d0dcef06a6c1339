// The import benchmark: `akamu cert import` of one bundle, while a client keeps getting certificates.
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
import { startCluster } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { openClients, runFlows } from '../load/load.ts';
import { type AkamuProcess, ENTRY_POINT } from '../rig/akamu-process.ts';
import { untilSettled } from '../rig/cluster-status.ts';
import { childrenCpuMs, cpuMsOf, peakResidentBytesOf } from '../rig/process-usage.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { DIRECTORY, integer, type Values } from './options.ts';
import { figure, table } from './report.ts';

const OPTIONS = {
  records: integer('records', 100_000, [100, 10_000_000], 'certificates to import'),
  nodes: integer('nodes', 3, [2, 16], 'nodes in the cluster'),
  directory: DIRECTORY,
};

type ImportOptions = Values<typeof OPTIONS>;

export const importBenchmark: Benchmark<typeof OPTIONS, ImportResult> = {
  name: 'import',
  summary: 'akamu cert import, while a client gets certificates',
  options: OPTIONS,
  run: runImport,
  render: renderImport,
};

interface Usage {
  readonly name: string;
  readonly cpuMs: number;
  readonly peakBytes: number;
}

export interface ImportResult {
  readonly importMs: number;
  /** From the end of the command until all nodes agree. */
  readonly settleMs: number;
  readonly orders: number;
  readonly slowestOrderMs: number;
  readonly processes: readonly Usage[];
}

const ORDER_PAUSE_MS = 500;
const SETTLE_MS = 600_000;

async function runImport(
  options: ImportOptions,
  print: (line: string) => void,
): Promise<ImportResult> {
  const testbed = await openTestbed(options.directory);
  try {
    const cluster = await startCluster(testbed, options.nodes);
    try {
      const bundle = join(testbed.directory, 'bundle.pem');
      print(`signing ${options.records} certificates`);
      writeBundle(bundle, cluster.nodes[0]!, options.records);
      print('importing');
      return await measure(testbed, cluster.nodes, bundle, options.records);
    } finally {
      await cluster.close();
    }
  } finally {
    testbed.close();
  }
}

function renderImport(result: ImportResult): string {
  const { importMs, settleMs, orders, slowestOrderMs, processes } = result;
  const rows = processes.map(({ name, cpuMs, peakBytes }) => [
    name,
    figure(cpuMs / 1000),
    figure(peakBytes / 2 ** 20),
  ]);
  return [
    `imported in ${figure(importMs / 1000)} s, and on every node ${figure(settleMs / 1000)} s later`,
    `${orders} orders meanwhile, the slowest in ${figure(slowestOrderMs)} ms`,
    `${table([['process', 'CPU s', 'peak MiB'], ...rows])}\n`,
  ].join('\n');
}

async function measure(
  testbed: Testbed,
  nodes: readonly AkamuProcess[],
  bundle: string,
  count: number,
): Promise<ImportResult> {
  const node = nodes[0]!;
  const load = { name: 'import', workers: 1, accounts: 1 };
  const clients = await openClients(load, node.directoryUrl, testbed.responder.keyAuthorizations, [
    node.origin,
  ]);
  const pool = new CsrPool(load.name);
  const nodeCpuMs = nodes.map(({ pid }) => cpuMsOf(pid));
  const commandCpuMs = childrenCpuMs();
  const startMs = performance.now();
  const args = [ENTRY_POINT, 'cert', 'import', bundle, '--config', node.configFile];
  const command = spawn(process.execPath, args);
  const output = text(command.stderr);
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
  if (!(await output).includes(`imported ${count} certificates`)) throw new Error(await output);
  return {
    importMs: await exit,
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

function peakUnlessExited(pid: number): number {
  try {
    return peakResidentBytesOf(pid);
  } catch {
    return 0;
  }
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
