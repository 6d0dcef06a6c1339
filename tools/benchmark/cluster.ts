// The cluster benchmark: the cost and throughput of several nodes when clients pick one at random
// for every request. There is no balancer, which would compete for CPU.
// Invariant: one node and several are measured in the same run, rounds interleaved, with the same
// clients and configuration.

import { programIn, startCluster } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { type Budget, type LoadResult, openClients, runFlows } from '../load/load.ts';
import type { AcmeClient } from '../rig/acme-client.ts';
import type { AkamuOptions, AkamuProcess } from '../rig/akamu-process.ts';
import type { TestCluster } from '../rig/cluster.ts';
import { untilEqual } from '../rig/cluster-status.ts';
import { cpuMsOf, machineCpuMs, ownCpuMs, peakResidentBytesOf } from '../rig/process-usage.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import {
  type ClusterPart,
  type ClusterResult,
  renderCluster,
  summarizeCluster,
} from './cluster-report.ts';
import { BEFORE, DIRECTORY, integer, toggle, type Values } from './options.ts';
import { measureVisibility } from './visibility.ts';

const OPTIONS = {
  nodes: integer('nodes', 3, [2, 16], 'nodes in the cluster'),
  clients: integer('clients', 10, [1, 256], 'clients, with an account each'),
  seconds: integer('seconds', 4, [1, 600], 'length of each measurement'),
  rounds: integer('rounds', 3, [1, 100], 'interleaved rounds; medians are printed'),
  /** Code is slow until the JIT has optimized it. */
  warmupSeconds: integer('warmup-seconds', 60, [0, 600], 'unmeasured load per node'),
  before: BEFORE,
  withSticky: toggle('sticky', 'also measure a cluster whose clients each use one node'),
  directory: DIRECTORY,
};

type ClusterOptions = Values<typeof OPTIONS>;

export const clusterBenchmark: Benchmark<typeof OPTIONS, ClusterResult> = {
  name: 'cluster',
  summary: 'issuance over HTTPS on one node and on several, with a random node for each request',
  options: OPTIONS,
  run: runCluster,
  render: renderCluster,
  json: (result) => ({ ...result, summaries: summarizeCluster(result.parts) }),
  hasFailed: ({ failures }) => failures.length > 0,
};

/** Nodes that are measured together. */
interface Group {
  readonly name: ClusterPart['name'];
  readonly nodes: readonly AkamuProcess[];
}

/** Groups warm up in turns, because a process that idles for a minute drops its compiled code. */
const WARMUP_TURNS = 10;
const REPLICATED_WRITES = 40;

async function runCluster(
  options: ClusterOptions,
  print: (line: string) => void,
): Promise<ClusterResult> {
  const testbed = await openTestbed(options.directory);
  const clusters: TestCluster[] = [];
  const groups: Group[] = [];
  const start = async (name: Group['name'], size: number, each?: Partial<AkamuOptions>) => {
    const cluster = await startCluster(testbed, size, each, { isTls: true });
    clusters.push(cluster);
    groups.push({ name, nodes: cluster.nodes });
    return cluster;
  };
  try {
    await start('one node', 1);
    const { nodes } = await start('cluster', options.nodes);
    if (options.before !== undefined) {
      const each = { program: programIn(options.before) };
      await start('one node before', 1, each);
      await start('cluster before', options.nodes, each);
    }
    if (options.withSticky) await start('cluster, sticky', options.nodes);
    return await measureAll(testbed, options, groups, nodes, print);
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.close()));
    testbed.close();
  }
}

async function measureAll(
  testbed: Testbed,
  options: ClusterOptions,
  groups: readonly Group[],
  cluster: readonly AkamuProcess[],
  print: (line: string) => void,
): Promise<ClusterResult> {
  const { clients: workers, rounds, seconds, warmupSeconds } = options;
  const pool = new CsrPool('c');
  const known = testbed.responder.keyAuthorizations;
  const load = { name: `${workers} clients`, workers, accounts: workers };
  const all = await Promise.all(
    groups.map(async (group) => {
      const { nodes } = group;
      const any = nodes.map(({ origin }) => origin);
      const own = { ...load, isSticky: group.name === 'cluster, sticky' };
      return { ...group, clients: await openClients(own, nodes[0]!.directoryUrl, known, any) };
    }),
  );
  const parts: ClusterPart[] = [];
  try {
    for (let turn = 0; turn < WARMUP_TURNS; turn++) {
      print(`warming up: ${turn + 1} of ${WARMUP_TURNS}`);
      for (const { nodes, clients } of all) {
        await runAfresh(clients, pool, { seconds: (warmupSeconds * nodes.length) / WARMUP_TURNS });
      }
    }
    for (let round = 1; round <= rounds; round++) {
      for (const part of round % 2 === 0 ? [...all].reverse() : all) {
        parts.push(
          await measurePart(part.name, part.nodes, () =>
            runAfresh(part.clients, pool, { seconds }),
          ),
        );
        const { latenciesMs, elapsedMs } = parts.at(-1)!.result;
        const rate = (latenciesMs.length / (elapsedMs / 1000)).toFixed(0);
        print(`round ${round}: ${part.name}, ${rate} certificates/s`);
      }
    }
    const { clients } = all.find(({ nodes }) => nodes === cluster)!;
    const visibility = await measureVisibility(cluster, clients, REPLICATED_WRITES);
    await untilEqual(cluster);
    const failures = parts.flatMap(({ name, result }) => {
      return result.failures.map((failure) => `${name}: ${failure}`);
    });
    return {
      options,
      isInMemory: testbed.isInMemory,
      parts,
      replicationMs: visibility.everywhereMs,
      failures: [...failures, ...visibility.failures],
    };
  } finally {
    for (const client of all.flatMap(({ clients }) => clients)) client.close();
  }
}

/** A client's work stays with the node of its first nonce: one draw must not decide a whole run. */
function runAfresh(
  clients: readonly AcmeClient[],
  pool: CsrPool,
  budget: Budget,
): Promise<LoadResult> {
  for (const client of clients) client.close();
  return runFlows(clients, pool, budget);
}

async function measurePart(
  name: ClusterPart['name'],
  nodes: readonly AkamuProcess[],
  run: () => Promise<LoadResult>,
): Promise<ClusterPart> {
  const cpuMs = (): number => nodes.reduce((sum, { pid }) => sum + cpuMsOf(pid), 0);
  const servers = cpuMs();
  const client = ownCpuMs();
  const machine = machineCpuMs();
  const result = await run();
  const serverCpuMs = cpuMs() - servers;
  const clientCpuMs = ownCpuMs() - client;
  const othersCpuMs = machineCpuMs() - machine - serverCpuMs - clientCpuMs;
  const peakBytes = Math.max(...nodes.map(({ pid }) => peakResidentBytesOf(pid)));
  return { name, nodes: nodes.length, result, serverCpuMs, clientCpuMs, othersCpuMs, peakBytes };
}
