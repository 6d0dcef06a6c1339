// The cluster benchmark: what several nodes cost and give when clients choose one at random for
// every request, without a balancer that would take its share of the machine.
// Invariant: one node and several are measured in the same run, rounds interleaved, with the same
// clients and configuration.

import { resolve } from 'node:path';
import { startGroup } from '../database/node-group.ts';
import type { AcmeClient } from '../load/acme-client.ts';
import { ClusterNode } from '../load/cluster-node.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { type Budget, type Load, type LoadResult, openClients, runFlows } from '../load/load.ts';
import { untilEqual } from '../rig/cluster-status.ts';
import { Connection, originOf } from '../rig/connection.ts';
import { cpuMsOf, machineCpuMs, ownCpuMs } from '../rig/process-usage.ts';
import { SigningKey } from '../rig/signing-key.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { ClusterBenchOptions } from './options.ts';

export interface ClusterPart {
  readonly name:
    | 'one node'
    | 'one node, log'
    | 'cluster'
    | 'cluster, log'
    | 'cluster, sticky'
    | 'cluster before'
    | '1 account, 16 orders';
  readonly nodes: number;
  readonly result: LoadResult;
  readonly serverCpuMs: number;
  readonly clientCpuMs: number;
  readonly othersCpuMs: number;
}

export interface ClusterResult {
  readonly options: ClusterBenchOptions;
  readonly isInMemory: boolean;
  readonly parts: readonly ClusterPart[];
  /** Requests, one after the other, on an idle cluster. */
  readonly ownNonceMs: readonly number[];
  readonly foreignNonceMs: readonly number[];
  /** After the load, until the digests of all nodes were the same. */
  readonly equalMs: number;
  /** Until as many new nodes served that were started together, some times. */
  readonly startMs: readonly number[];
  readonly failures: readonly string[];
}

/** Nodes that are measured together. */
interface Group {
  readonly name: ClusterPart['name'];
  readonly nodes: readonly ClusterNode[];
}

/** So many for each node: code is slow until it has run often. */
const WARMUP_FLOWS = 2_500;
/** In so many turns: a process that has waited for a minute has given up its compiled code. */
const WARMUP_TURNS = 10;
const STARTS = 5;
const NONCE_REQUESTS = 500;
const NONCE_WARMUP = 100;
const ONE_ACCOUNT: Load = { name: '1 account, 16 orders', workers: 16, accounts: 1 };
const ONE_ACCOUNT_FLOWS = 64;

export async function runCluster(
  options: ClusterBenchOptions,
  say: (line: string) => void,
): Promise<ClusterResult> {
  const testbed = await openTestbed(options.directory);
  const started: ClusterNode[] = [];
  try {
    const single = await ClusterNode.create(testbed, { name: 'single' });
    started.push(single);
    await single.start([]);
    const cluster = await startGroup(testbed, 'node', options.nodes, started);
    const groups: Group[] = [
      { name: 'one node', nodes: [single] },
      { name: 'cluster', nodes: cluster },
    ];
    if (options.before !== undefined) {
      const build = resolve(options.before);
      const nodes = await startGroup(testbed, 'before', options.nodes, started, { build });
      groups.push({ name: 'cluster before', nodes });
    }
    if (options.withSticky) {
      const nodes = await startGroup(testbed, 'sticky', options.nodes, started);
      groups.push({ name: 'cluster, sticky', nodes });
    }
    if (options.withLog) {
      const keeping = { hasLog: true };
      groups.push(
        { name: 'one node, log', nodes: await startGroup(testbed, 'log', 1, started, keeping) },
        {
          name: 'cluster, log',
          nodes: await startGroup(testbed, 'logs', options.nodes, started, keeping),
        },
      );
    }
    return await measureAll(testbed, options, groups, cluster, say);
  } finally {
    for (const node of started) await node.close();
    testbed.close();
  }
}

async function measureAll(
  testbed: Testbed,
  options: ClusterBenchOptions,
  groups: readonly Group[],
  cluster: readonly ClusterNode[],
  say: (line: string) => void,
): Promise<ClusterResult> {
  const { clients: workers, rounds, seconds } = options;
  const pool = new CsrPool('c');
  const known = testbed.responder.keyAuthorizations;
  const load = { name: `${workers} clients`, workers, accounts: workers };
  const origins = cluster.map(({ origin }) => origin);
  const all = await Promise.all(
    groups.map(async (group) => {
      const { nodes } = group;
      const any = nodes.length === 1 ? undefined : nodes.map(({ origin }) => origin);
      const own = { ...load, isSticky: group.name === 'cluster, sticky' };
      return { ...group, clients: await openClients(own, nodes[0]!.directoryUrl, known, any) };
    }),
  );
  const shared = await openClients(ONE_ACCOUNT, cluster[0]!.directoryUrl, known, origins);
  const parts: ClusterPart[] = [];
  try {
    for (let turn = 0; turn < WARMUP_TURNS; turn++) {
      for (const { nodes, clients } of all) {
        await runAfresh(clients, pool, { flows: (WARMUP_FLOWS * nodes.length) / WARMUP_TURNS });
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
        say(`round ${round}: ${part.name}, ${rate} certificates/s`);
      }
    }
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
      equalMs,
      startMs,
      failures,
    };
  } finally {
    for (const client of [...all.flatMap(({ clients }) => clients), ...shared]) client.reset();
  }
}

/** A client's work stays with the node of its first nonce: one draw must not decide a whole run. */
function runAfresh(
  clients: readonly AcmeClient[],
  pool: CsrPool,
  budget: Budget,
): Promise<LoadResult> {
  for (const client of clients) client.reset();
  return runFlows(clients, pool, budget);
}

/** From the start of new processes, all at once on empty databases, until the last one serves. */
async function measureStart(
  testbed: Testbed,
  name: string,
  like: readonly ClusterNode[],
): Promise<number> {
  const sameCa = like[0]!;
  const nodes: ClusterNode[] = [];
  try {
    for (let i = 0; i < like.length; i++) {
      nodes.push(
        await ClusterNode.create(
          testbed,
          { name: `${name}-${i}`, baseUrl: sameCa.baseUrl },
          sameCa,
        ),
      );
    }
    const startedMs = performance.now();
    await Promise.all(nodes.map((node) => node.start(nodes.filter((other) => other !== node))));
    return performance.now() - startedMs;
  } finally {
    for (const node of nodes) await node.close();
  }
}

async function measurePart(
  name: ClusterPart['name'],
  nodes: readonly ClusterNode[],
  run: () => Promise<LoadResult>,
): Promise<ClusterPart> {
  const cpuMs = (): number => nodes.reduce((sum, { pid }) => sum + cpuMsOf(pid), 0);
  const [servers, client, machine] = [cpuMs(), ownCpuMs(), machineCpuMs()];
  const result = await run();
  const serverCpuMs = cpuMs() - servers;
  const clientCpuMs = ownCpuMs() - client;
  const othersCpuMs = machineCpuMs() - machine - serverCpuMs - clientCpuMs;
  return { name, nodes: nodes.length, result, serverCpuMs, clientCpuMs, othersCpuMs };
}

/**
 * One request at a time to the first node, in turn with a nonce of its own and with one of another
 * node's. Both nonces were fetched before the clock starts.
 */
async function measureNonces(
  cluster: readonly ClusterNode[],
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
    const payload = Buffer.from('{"termsOfServiceAgreed":true}').toString('base64url');
    const post = async (issuer: Connection): Promise<number> => {
      const nonce = await nonceOf(issuer);
      const body = key.sign({ jwk: key.jwk }, url, nonce, payload);
      const sentMs = performance.now();
      const reply = await own!.post('/acme/new-account', body);
      const tookMs = performance.now() - sentMs;
      if (reply.status >= 300) throw new Error(`new-account: ${reply.status} ${reply.body}`);
      return tookMs;
    };
    // The first request makes the account, all others find it.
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
