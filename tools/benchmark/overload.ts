// The overload benchmark: a mass renewal on three nodes. All clients start at once, and pick a node
// at random for every request. It counts the acknowledgements that no peer confirmed.
// Invariant: the initial burst is part of the measurement.

import { programIn, startCluster, sumOfMetric } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { openClients, runFlows } from '../load/load.ts';
import type { AcmeClient } from '../rig/acme-client.ts';
import type { AkamuOptions, AkamuProcess } from '../rig/akamu-process.ts';
import { getText } from '../rig/connection.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import { figure, percentile, table } from './report.ts';

export interface OverloadBenchOptions {
  readonly command: 'overload';
  readonly clients: number;
  readonly seconds: number;
  /** Another built checkout, to compare with. */
  readonly before: string | undefined;
  readonly asJson: boolean;
  readonly directory: string | undefined;
}

export interface OverloadRow {
  readonly build: 'this' | 'before';
  readonly certsPerSecond: number;
  readonly p99Ms: number;
  /** Responses that waited for a peer. */
  readonly acknowledgements: number;
  readonly unconfirmed: number;
  /** Requests that were sent again after a 503 or a broken connection. */
  readonly retries: number;
  readonly failures: readonly string[];
}

const NODES = 3;
const REGISTRATIONS_AT_ONCE = 50;
/** A slow response should show in the latency, and not end the run. */
const TIMEOUT_MS = 120_000;
const ACKNOWLEDGEMENTS = 'akamu_gossip_acknowledgements_total';

export async function runOverload(
  options: OverloadBenchOptions,
  print: (line: string) => void,
): Promise<readonly OverloadRow[]> {
  const builds = new Map<OverloadRow['build'], Partial<AkamuOptions>>([['this', {}]]);
  if (options.before !== undefined) builds.set('before', { program: programIn(options.before) });
  const testbed = await openTestbed(options.directory);
  try {
    const rows: OverloadRow[] = [];
    for (const [build, each] of builds) {
      print(`${build}: ${options.clients} clients for ${options.seconds} s`);
      rows.push({ build, ...(await measure(testbed, options, each)) });
    }
    return rows;
  } finally {
    testbed.close();
  }
}

export function renderOverload(rows: readonly OverloadRow[]): string {
  const titles = ['build', 'certs/s', 'p99 ms', 'acknowledgements', 'unconfirmed %', 'retries'];
  const lines = rows.map((row) => [
    row.build,
    figure(row.certsPerSecond),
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
  { clients: workers, seconds }: OverloadBenchOptions,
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
    const open = () => openClients(load, nodes[0]!.directoryUrl, keyAuthorizations, origins);
    while (clients.length < workers) {
      const length = Math.min(REGISTRATIONS_AT_ONCE, workers - clients.length);
      clients.push(...(await Promise.all(Array.from({ length }, open))).flat());
    }
    const pool = new CsrPool('o');
    pool.fill(workers);
    const start = await countAcknowledgements(nodes);
    const { latenciesMs, elapsedMs, failures } = await runFlows(clients, pool, { seconds });
    const end = await countAcknowledgements(nodes);
    return {
      certsPerSecond: latenciesMs.length / (elapsedMs / 1000),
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

async function countAcknowledgements(nodes: readonly AkamuProcess[]) {
  const pages = await Promise.all(nodes.map(({ adminUrl }) => getText(`${adminUrl}/metrics`)));
  if (pages.includes(undefined)) throw new Error('a node did not serve its metrics');
  const lines = pages.join('\n').split('\n');
  const sum = (some: readonly string[]) => sumOfMetric(some.join('\n'), ACKNOWLEDGEMENTS) ?? 0;
  const unconfirmed = lines.filter((line) => !line.includes('outcome="replicated"'));
  return { all: sum(lines), unconfirmed: sum(unconfirmed) };
}
