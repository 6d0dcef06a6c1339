// The cluster benchmark: the cost and throughput of several nodes when clients pick one at random
// for every request. There is no balancer, which would compete for CPU.
// Invariant: one node and several are measured in the same run, rounds interleaved, with the same
// clients and configuration.

import { createNode, programIn, startCluster } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { type Budget, type Load, type LoadResult, openClients, runFlows } from '../load/load.ts';
import type { AcmeClient } from '../rig/acme-client.ts';
import type { AkamuOptions, AkamuProcess } from '../rig/akamu-process.ts';
import type { TestCluster } from '../rig/cluster.ts';
import { untilEqual } from '../rig/cluster-status.ts';
import { Connection, originOf } from '../rig/connection.ts';
import { cpuMsOf, machineCpuMs, ownCpuMs, peakResidentBytesOf } from '../rig/process-usage.ts';
import { SigningKey } from '../rig/signing-key.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import {
  type ClusterPart,
  type ClusterResult,
  renderCluster,
  summarizeCluster,
} from './cluster-report.ts';
import { BEFORE, DIRECTORY, integer, toggle, type Values } from './options.ts';
import { measureVisibilityUnderLoad } from './visibility.ts';

const OPTIONS = {
  nodes: integer('nodes', 3, [2, 16], 'nodes in the cluster'),
  clients: integer('clients', 10, [1, 256], 'clients, with an account each'),
  seconds: integer('seconds', 4, [1, 600], 'length of each measurement'),
  rounds: integer('rounds', 3, [1, 100], 'interleaved rounds; medians are printed'),
  /** Code is slow until the JIT has optimized it. */
  warmupSeconds: integer('warmup-seconds', 60, [0, 600], 'unmeasured load per node'),
  before: BEFORE,
  withLog: toggle('log', false, 'also measure one node and a cluster with the issuance log'),
  withSticky: toggle('sticky', false, 'also measure a cluster whose clients each use one node'),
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
const TRAFFIC_FLOWS = 600;
const STARTS = 5;
const NONCE_REQUESTS = 500;
const NONCE_WARMUP = 100;
const ONE_ACCOUNT: Load = { name: '1 account, 16 orders', workers: 16, accounts: 1 };
const ONE_ACCOUNT_FLOWS = 64;
/** Checkpoints are frequent, so that every round has its share of the log's work. */
const LOG = '[mtc]\nenabled = true\ntrust_anchor_id = "32473.1"\ncheckpoint_interval_secs = 5\n';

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
    if (options.withLog) {
      await start('one node, log', 1, { more: LOG });
      await start('cluster, log', options.nodes, { more: LOG });
    }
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
  const { clients: workers, rounds, seconds, warmupSeconds, before } = options;
  const pool = new CsrPool('c');
  const known = testbed.responder.keyAuthorizations;
  const load = { name: `${workers} clients`, workers, accounts: workers };
  const origins = cluster.map(({ origin }) => origin);
  const all = await Promise.all(
    groups.map(async (group) => {
      const { nodes } = group;
      const any = nodes.map(({ origin }) => origin);
      const own = { ...load, isSticky: group.name === 'cluster, sticky' };
      return { ...group, clients: await openClients(own, nodes[0]!.directoryUrl, known, any) };
    }),
  );
  const shared = await openClients(ONE_ACCOUNT, cluster[0]!.directoryUrl, known, origins);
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
    const visibility = await measureVisibilityUnderLoad(cluster, clients, REPLICATED_WRITES);
    const name = '1 account, 16 orders';
    const flows = ONE_ACCOUNT_FLOWS;
    parts.push(await measurePart(name, cluster, () => runFlows(shared, pool, { flows })));
    const equalMs = await untilEqual(cluster);
    const nonces = await measureNonces(cluster);
    const startMs: number[] = [];
    for (let i = 0; i < STARTS; i++) startMs.push(await measureStart(testbed, `new${i}`, cluster));
    const failures = parts.flatMap(({ name, result }) => {
      return result.failures.map((failure) => `${name}: ${failure}`);
    });
    return {
      options,
      isInMemory: testbed.isInMemory,
      parts,
      ...nonces,
      replicationMs: visibility.everywhereMs,
      equalMs,
      startMs,
      peerBytes: await measureTraffic(testbed, options.nodes, load),
      ...(before !== undefined && {
        peerBytesBefore: await measureTraffic(testbed, options.nodes, load, {
          program: programIn(before),
        }),
      }),
      failures: [...failures, ...visibility.failures],
    };
  } finally {
    for (const client of [...all.flatMap(({ clients }) => clients), ...shared]) client.close();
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

/** Uses a cluster of its own, because the links that count the bytes take CPU time. */
async function measureTraffic(
  testbed: Testbed,
  size: number,
  load: Load,
  each?: Partial<AkamuOptions>,
): Promise<number> {
  const cluster = await startCluster(testbed, size, each, { isDirect: false, isTls: true });
  let clients: readonly AcmeClient[] = [];
  try {
    const { nodes, origins } = cluster;
    clients = await openClients(
      load,
      nodes[0]!.directoryUrl,
      testbed.responder.keyAuthorizations,
      origins,
    );
    const startBytes = cluster.peerBytes;
    const { failures } = await runFlows(clients, new CsrPool('t'), { flows: TRAFFIC_FLOWS });
    if (failures.length > 0) throw new Error(`while measuring traffic: ${failures[0]}`);
    await untilEqual(nodes);
    return (cluster.peerBytes - startBytes) / TRAFFIC_FLOWS;
  } finally {
    for (const client of clients) client.close();
    await cluster.close();
  }
}

/** The time from starting all nodes together on empty databases until the last one serves. */
async function measureStart(
  testbed: Testbed,
  name: string,
  like: readonly AkamuProcess[],
): Promise<number> {
  const { baseUrl, caDirectory: caFrom } = like[0]!;
  const nodes: AkamuProcess[] = [];
  try {
    for (let i = 0; i < like.length; i++) {
      nodes.push(await createNode(testbed, `${name}-${i}`, { baseUrl, caFrom }));
    }
    const startedMs = performance.now();
    await Promise.all(nodes.map((node) => node.setPeers(nodes).start()));
    return performance.now() - startedMs;
  } finally {
    for (const node of nodes) await node.stop();
  }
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

/**
 * One request at a time to the first node, alternating between its own nonces and another node's.
 * Both nonces were fetched before the clock starts.
 */
async function measureNonces(
  cluster: readonly AkamuProcess[],
): Promise<Pick<ClusterResult, 'ownNonceMs' | 'foreignNonceMs'>> {
  const { baseUrl } = cluster[0]!;
  const [own, foreign] = cluster.map(({ origin }) => new Connection(originOf(origin)));
  const key = new SigningKey();
  const nonceOf = async (connection: Connection): Promise<string> => {
    return (await connection.get('/acme/new-nonce')).replayNonce!;
  };
  const times = { ownNonceMs: [] as number[], foreignNonceMs: [] as number[] };
  try {
    const url = `${baseUrl}/acme/new-account`;
    const payload = { termsOfServiceAgreed: true };
    const post = async (issuer: Connection): Promise<number> => {
      const nonce = await nonceOf(issuer);
      const body = JSON.stringify(key.jws({ jwk: key.jwk }, url, nonce, payload));
      const sentMs = performance.now();
      const reply = await own!.post('/acme/new-account', body);
      const tookMs = performance.now() - sentMs;
      if (reply.status >= 300) throw new Error(`new-account: ${reply.status} ${reply.body}`);
      return tookMs;
    };
    // The first request creates the account, and the others find it.
    for (let i = 0; i < NONCE_WARMUP; i++) await post(i % 2 === 0 ? own! : foreign!);
    for (let i = 0; i < NONCE_REQUESTS; i++) {
      times.ownNonceMs.push(await post(own!));
      times.foreignNonceMs.push(await post(foreign!));
    }
    return times;
  } finally {
    own!.close();
    foreign!.close();
  }
}
