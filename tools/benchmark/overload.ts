// The overload benchmark: a mass renewal on three nodes. All clients start at once, and pick a node
// at random for every request. It also counts the acknowledgements that no peer confirmed.
// Invariant: the cluster is new and idle, and the load's first seconds are part of the measurement.

import { setTimeout as sleep } from 'node:timers/promises';
import { programIn, startCluster, sumOfMetric } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { type Load, newClient, openClients, runFlows } from '../load/load.ts';
import type { AcmeClient } from '../rig/acme-client.ts';
import type { AkamuOptions, AkamuProcess } from '../rig/akamu-process.ts';
import { getText } from '../rig/connection.ts';
import { cpuMsOf } from '../rig/process-usage.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { BEFORE, DIRECTORY, integer, type Values } from './options.ts';
import { figure, percentile, table } from './report.ts';

const OPTIONS = {
  clients: integer('clients', 1000, [1, 5000], 'clients that all start at once'),
  before: BEFORE,
  directory: DIRECTORY,
};

type OverloadOptions = Values<typeof OPTIONS>;

export const overloadBenchmark: Benchmark<typeof OPTIONS, readonly OverloadRow[]> = {
  name: 'overload',
  summary: 'latency and unconfirmed acknowledgements in a mass renewal on three nodes',
  options: OPTIONS,
  run: runOverload,
  render: renderOverload,
  json: (rows, options) => ({ options, rows }),
  hasFailed: (rows) => rows.some(({ failures }) => failures.length > 0),
};

export interface OverloadRow {
  readonly build: 'this' | 'before';
  readonly certsPerSecond: number;
  /** Of all nodes together. */
  readonly cpuMsPerCert: number;
  readonly p99Ms: number;
  /** Responses that waited for a peer. */
  readonly acknowledgements: number;
  readonly unconfirmed: number;
  /** Requests that were sent again after a 503 or a broken connection. */
  readonly retries: number;
  readonly failures: readonly string[];
}

/** The arguments of `openClients`, for one client. */
type Opening = [Load, directoryUrl: string, Map<string, string>, origins: readonly string[]];

const NODES = 3;
const ACCOUNTS = 9;
const FLOWS_PER_CLIENT = 2;
/** Long enough for the nodes to close their idle connections to each other. */
const IDLE_MS = 25_000;
/** A slow response should show in the latency, and not end the run. */
const TIMEOUT_MS = 120_000;
const ACKNOWLEDGEMENTS = 'akamu_gossip_acknowledgements_total';

async function runOverload(
  options: OverloadOptions,
  print: (line: string) => void,
): Promise<readonly OverloadRow[]> {
  const builds = new Map<OverloadRow['build'], Partial<AkamuOptions>>([['this', {}]]);
  if (options.before !== undefined) builds.set('before', { program: programIn(options.before) });
  const testbed = await openTestbed(options.directory);
  try {
    const rows: OverloadRow[] = [];
    for (const [build, each] of builds) {
      print(`${build}: ${options.clients} clients`);
      rows.push({ build, ...(await measure(testbed, options.clients, each)) });
    }
    return rows;
  } finally {
    testbed.close();
  }
}

function renderOverload(rows: readonly OverloadRow[]): string {
  const titles = ['build', 'certs/s', 'CPU ms', 'p99 ms', 'acks', 'unconfirmed %', 'retries'];
  const lines = rows.map((row) => [
    row.build,
    figure(row.certsPerSecond),
    figure(row.cpuMsPerCert),
    figure(row.p99Ms),
    String(row.acknowledgements),
    figure((100 * row.unconfirmed) / row.acknowledgements),
    String(row.retries),
  ]);
  const failures = rows.flatMap((row) => row.failures.map((one) => `FAILURE ${row.build}: ${one}`));
  return `${[table([titles, ...lines]), ...failures].join('\n')}\n`;
}

async function measure(
  testbed: Testbed,
  count: number,
  each: Partial<AkamuOptions>,
): Promise<Omit<OverloadRow, 'build'>> {
  const cluster = await startCluster(testbed, NODES, each);
  const clients: AcmeClient[] = [];
  let retries = 0;
  try {
    const { nodes, origins } = cluster;
    const { keyAuthorizations } = testbed.responder;
    const load = {
      name: 'overload',
      workers: 1,
      accounts: 1,
      timeoutMs: TIMEOUT_MS,
      onRetry: () => retries++,
    };
    const opening: Opening = [load, nodes[0]!.directoryUrl, keyAuthorizations, origins];
    await prepareBurst(count, opening, clients);
    const flows = FLOWS_PER_CLIENT * count;
    const pool = new CsrPool('o');
    pool.fill(flows);
    const cpuMs = (): number => nodes.reduce((sum, { pid }) => sum + cpuMsOf(pid), 0);
    const startCpuMs = cpuMs();
    const start = await countAcknowledgements(nodes);
    const { latenciesMs, elapsedMs, failures } = await runFlows(clients, pool, { flows });
    const end = await countAcknowledgements(nodes);
    return {
      certsPerSecond: latenciesMs.length / (elapsedMs / 1000),
      cpuMsPerCert: (cpuMs() - startCpuMs) / latenciesMs.length,
      p99Ms: percentile(latenciesMs, 99),
      acknowledgements: end.all - start.all,
      unconfirmed: end.unconfirmed - start.unconfirmed,
      retries,
      failures,
    };
  } finally {
    for (const client of clients) client.close();
    await cluster.close();
  }
}

/** Adds clients that share a few accounts, and have neither a connection nor a nonce yet. */
async function prepareBurst(count: number, opening: Opening, clients: AcmeClient[]): Promise<void> {
  const [load, ...rest] = opening;
  const accounts = Math.min(ACCOUNTS, count);
  clients.push(...(await openClients({ ...load, workers: accounts, accounts }, ...rest)));
  for (const client of clients) client.close();
  while (clients.length < count) {
    const { key, kid } = clients[clients.length % accounts]!;
    clients.push(Object.assign(newClient(key, ...opening), { kid }));
  }
  await sleep(IDLE_MS);
}

async function countAcknowledgements(nodes: readonly AkamuProcess[]) {
  const pages = await Promise.all(nodes.map(({ adminUrl }) => getText(`${adminUrl}/metrics`)));
  if (pages.includes(undefined)) throw new Error('a node did not serve its metrics');
  const lines = pages.join('\n').split('\n');
  const sum = (some: readonly string[]) => sumOfMetric(some.join('\n'), ACKNOWLEDGEMENTS) ?? 0;
  const unconfirmed = lines.filter((line) => !line.includes('outcome="replicated"'));
  return { all: sum(lines), unconfirmed: sum(unconfirmed) };
}
