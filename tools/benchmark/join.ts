// The join benchmark: an empty node joins a cluster with a large database while clients get
// certificates. Measures how long it takes to catch up, and the cost to nodes and clients.
// Invariant: the new node is a separate process with the default configuration, and counts as in
// sync when the nodes' own status says so.

import { setTimeout as sleep } from 'node:timers/promises';
import { fillDatabase } from '../database/fill.ts';
import { hashOf, issueOnce } from '../database/model-database.ts';
import { createNode, programIn } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { openClients, runFlows } from '../load/load.ts';
import { type AkamuProcess, ENTRY_POINT } from '../rig/akamu-process.ts';
import { statusOf, untilEqual } from '../rig/cluster-status.ts';
import { Link } from '../rig/link.ts';
import {
  cpuMsOf,
  machineCpuMs,
  ownCpuMs,
  peakResidentBytesOf,
  resetPeakResident,
  residentBytesOf,
} from '../rig/process-usage.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { type JoinResult, type JoinResults, renderJoin } from './join-report.ts';
import { BEFORE, DIRECTORY, databaseServer, integer, type Values } from './options.ts';

const OPTIONS = {
  nodes: integer('nodes', 1, [1, 8], 'nodes in the cluster before the join'),
  records: integer('records', 300_000, [1_000, 100_000_000], 'records on each of those nodes'),
  clients: integer('clients', 4, [1, 256], 'clients of the first node, with an account each'),
  seconds: integer('seconds', 5, [1, 600], 'length of the baseline load, before the join'),
  databaseUrl: databaseServer("the new node's database, which must be empty"),
  maxSeconds: integer('max-seconds', 1800, [10, 86_400], 'time limit for the join'),
  before: BEFORE,
  directory: DIRECTORY,
};

type JoinOptions = Values<typeof OPTIONS>;

export const joinBenchmark: Benchmark<typeof OPTIONS, JoinResults> = {
  name: 'join',
  summary: 'an empty node joins a cluster with a large database, while clients get certificates',
  options: OPTIONS,
  check({ before, databaseUrl }) {
    if (before !== undefined && databaseUrl !== undefined)
      throw new Error('--before needs --database sqlite');
  },
  async run(options, print) {
    const result = await runJoin(ENTRY_POINT, options, print);
    if (options.before === undefined) return [result];
    print('measuring the other build');
    return [result, await runJoin(programIn(options.before), options, print)];
  },
  render: renderJoin,
  hasFailed: (results) => results.some(({ failures }) => failures.length > 0),
};

const POLL_MS = 50;
/** A node reads all reusable authorizations before it serves. */
const READY_MS = 600_000;
/** A node that lags by less than this has finished its first sync and is keeping up. */
const NEARLY = 2_000;
const SEED = 1;

async function runJoin(
  program: string,
  options: JoinOptions,
  print: (line: string) => void,
): Promise<JoinResult> {
  const testbed = await openTestbed(options.directory);
  const first = await createNode(testbed, 'first', { program });
  const joiner = await createNode(testbed, 'joiner', { program, databaseUrl: options.databaseUrl });
  const others: AkamuProcess[] = [];
  for (let at = 2; at <= options.nodes; at++)
    others.push(await createNode(testbed, `node${at}`, { program }));
  const nodes = [first, ...others, joiner];
  // All traffic between the nodes goes through links, which count its bytes.
  const links: Link[] = [];
  for (const node of nodes) {
    const link = await Link.open(node.adminUrl);
    node.setGossip({ advertise_url: link.url, peers: links.map(({ url }) => url) });
    links.push(link);
  }
  try {
    await prepare(testbed, first, options, print);
    for (const node of nodes.slice(1)) node.copyCa(first.caDirectory);
    for (const node of others) {
      await node.startListening();
      await node.untilReady(options.maxSeconds * 1000);
    }
    const countBytes = (): number => links.reduce((sum, { bytes }) => sum + bytes, 0);
    return await measureJoin(testbed, [first, ...others], joiner, countBytes, options, print);
  } finally {
    for (const node of nodes) await node.kill('SIGTERM');
    for (const link of links) link.close();
    testbed.close();
  }
}

/** A first node that has issued one certificate for real and holds copies of it. */
async function prepare(
  testbed: Testbed,
  node: AkamuProcess,
  { records }: JoinOptions,
  print: (line: string) => void,
): Promise<void> {
  await issueOnce(testbed, node);
  const startMs = performance.now();
  const file = node.databaseFile;
  fillDatabase({ file, count: records, seed: SEED, hash: hashOf(node) });
  const filledMs = performance.now();
  print(`${records} records written in ${((filledMs - startMs) / 1000).toFixed(1)} s`);
  await node.startListening();
  await node.untilReady(READY_MS);
  print(`the first node was ready ${((performance.now() - filledMs) / 1000).toFixed(1)} s later`);
}

async function measureJoin(
  testbed: Testbed,
  [first, ...others]: readonly [AkamuProcess, ...AkamuProcess[]],
  joiner: AkamuProcess,
  countBytes: () => number,
  options: JoinOptions,
  print: (line: string) => void,
): Promise<JoinResult> {
  const { clients: workers, seconds } = options;
  const pool = new CsrPool('j');
  const known = testbed.responder.keyAuthorizations;
  const load = { name: 'join', workers, accounts: workers };
  const clients = await openClients(load, first.directoryUrl, known);
  try {
    await runFlows(clients, pool, { seconds });
    const baseline = await runFlows(clients, pool, { seconds });
    print(`without a join: ${(baseline.latenciesMs.length / seconds).toFixed(0)} certificates/s`);
    resetPeakResident(first.pid);
    const beforeBytes = residentBytesOf(first.pid);
    const cpuBefore = cpuMsOf(first.pid);
    const clientBefore = ownCpuMs();
    const machineBefore = machineCpuMs();
    const bytesBefore = countBytes();
    let isOver = false;
    const running = runFlows(clients, pool, { isOver: () => isOver });
    const startMs = performance.now();
    await joiner.startListening();
    const listeningMs = performance.now() - startMs;
    resetPeakResident(joiner.pid);
    const joinerBytes = residentBytesOf(joiner.pid);
    const times = await untilInSync(joiner, startMs, options.maxSeconds * 1000);
    print(`in sync after ${(times.inSyncMs / 1000).toFixed(1)} s`);
    const bytes = countBytes() - bytesBefore;
    const serverCpuMs = cpuMsOf(first.pid) - cpuBefore;
    const joinerCpuMs = cpuMsOf(joiner.pid);
    const clientCpuMs = ownCpuMs() - clientBefore;
    const othersCpuMs = machineCpuMs() - machineBefore - serverCpuMs - joinerCpuMs - clientCpuMs;
    isOver = true;
    const during = await running;
    const equalMs = await untilEqual([first, ...others, joiner]);
    return {
      options,
      isInMemory: testbed.isInMemory,
      records: options.records,
      listeningMs,
      ...times,
      equalMs,
      bytes,
      server: { beforeBytes, peakBytes: peakResidentBytesOf(first.pid), cpuMs: serverCpuMs },
      joiner: {
        beforeBytes: joinerBytes,
        peakBytes: peakResidentBytesOf(joiner.pid),
        cpuMs: joinerCpuMs,
      },
      clientCpuMs,
      othersCpuMs,
      baseline,
      during,
      failures: [...baseline.failures, ...during.failures],
    };
  } finally {
    for (const client of clients) client.close();
  }
}

async function untilInSync(
  joiner: AkamuProcess,
  startMs: number,
  limitMs: number,
): Promise<{ readonly readyMs: number; readonly inSyncMs: number }> {
  let readyMs: number | undefined;
  while (performance.now() < startMs + limitMs) {
    if (readyMs === undefined && (await joiner.isReady())) readyMs = performance.now() - startMs;
    const lag = (await statusOf(joiner))?.members[0]?.lagEvents;
    if (readyMs !== undefined && lag != null && lag.here < NEARLY) {
      return { readyMs, inSyncMs: performance.now() - startMs };
    }
    await sleep(POLL_MS);
  }
  throw new Error(`not in sync after ${limitMs} ms:\n${joiner.logTail()}`);
}
