// The enrollment benchmark: the servers' CPU time for a certificate over EST, relative to ACME.
// Invariant: the workloads take turns on the same nodes, so that a busy machine slows them alike.
// ACME has its cheapest case: clients keep their account, their connection and their node. A device
// gets a new account when it enrolls, and makes a TLS handshake for every request. So does a
// workload with a token.

import { join } from 'node:path';
import { startCluster } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { type Load, openClients, runFlows } from '../load/load.ts';
import { AkamuProcess } from '../rig/akamu-process.ts';
import { untilEqual } from '../rig/cluster-status.ts';
import {
  createFleetKey,
  type Enrolled,
  enroll,
  enrollWithToken,
  renew,
} from '../rig/est-client.ts';
import { threadCpuMsOf } from '../rig/process-usage.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import { startTokenIssuer, type TokenIssuer } from '../rig/token-issuer.ts';
import type { Benchmark } from './benchmark.ts';
import { DIRECTORY, integer, type Values } from './options.ts';
import { figure, median, table } from './report.ts';

const OPTIONS = {
  nodes: integer('nodes', 1, [1, 16], 'more than one: a cluster, where devices renew elsewhere'),
  rounds: integer('rounds', 5, [1, 100], 'rounds; medians are printed'),
  flows: integer(
    'flows',
    200,
    [10, 100_000],
    'certificates per round and workload; a warm-up runs as many rounds first',
  ),
  directory: DIRECTORY,
};

type EnrollmentOptions = Values<typeof OPTIONS>;

export const enrollmentBenchmark: Benchmark<typeof OPTIONS, readonly EnrollmentRow[]> = {
  name: 'enrollment',
  summary: 'CPU time of EST with a password, a certificate and a token, relative to an ACME order',
  options: OPTIONS,
  run: runEnrollment,
  render: renderEnrollment,
  json: (rows, options) => ({ options, rows }),
};

export interface EnrollmentRow {
  readonly name: string;
  /** Of all nodes together. */
  readonly cpuMsPerCert: number;
  /** The median of the rounds' ratios to an ACME order. */
  readonly ratio: number;
  /** Likewise, to an enrollment with a password. */
  readonly ratioToPassword: number;
}

const WORKLOADS = ['ACME order', 'EST enrollment', 'EST renewal', 'EST with a token'] as const;
const LOAD: Load = { name: '10 clients', workers: 10, accounts: 10, isSticky: true };
const DOMAIN = 'devices.bench.test';

async function runEnrollment(
  options: EnrollmentOptions,
  print: (line: string) => void,
): Promise<readonly EnrollmentRow[]> {
  const testbed = await openTestbed(options.directory);
  const issuer = await startTokenIssuer(DOMAIN);
  let servers: Awaited<ReturnType<typeof startNodes>> | undefined;
  try {
    servers = await startNodes(testbed, options.nodes, issuer.settings);
    const rounds = await measureRounds(testbed, issuer, servers.nodes, options, print);
    return WORKLOADS.map((name, i) => ({
      name,
      cpuMsPerCert: median(rounds.map((round) => round[i]!)),
      ratio: median(rounds.map((round) => round[i]! / round[0]!)),
      ratioToPassword: median(rounds.map((round) => round[i]! / round[1]!)),
    }));
  } finally {
    await servers?.close();
    issuer.close();
    testbed.close();
  }
}

function renderEnrollment(rows: readonly EnrollmentRow[]): string {
  const lines = rows.map(({ name, cpuMsPerCert, ratio, ratioToPassword }) => [
    name,
    figure(cpuMsPerCert),
    figure(ratio),
    figure(ratioToPassword),
  ]);
  const ratios = ['ratio to ACME', 'ratio to a password'];
  const header = [`Node.js ${process.versions.node}`, 'CPU ms a certificate', ...ratios];
  return `${table([header, ...lines])}\n`;
}

async function startNodes(testbed: Testbed, size: number, more: string) {
  if (size > 1) return startCluster(testbed, size, { hasEst: true, more }, { isTls: true });
  const directory = join(testbed.directory, 'akamu');
  const { validation } = testbed;
  const node = await AkamuProcess.create({ directory, validation, hasEst: true, more });
  await node.start();
  return { nodes: [node], close: () => node.stop() };
}

/** For each round after the warm-up, the CPU time per certificate of each of `WORKLOADS`. */
async function measureRounds(
  { responder }: Testbed,
  issuer: TokenIssuer,
  nodes: readonly AkamuProcess[],
  { rounds, flows }: EnrollmentOptions,
  print: (line: string) => void,
): Promise<readonly (readonly number[])[]> {
  const measure = async (work: () => Promise<void>): Promise<number> => {
    const startMs = threadCpuMsOf(nodes);
    await work();
    if (nodes.length > 1) await untilEqual(nodes);
    return (threadCpuMsOf(nodes) - startMs) / flows;
  };
  const nodeAt = (index: number): AkamuProcess => nodes[index % nodes.length]!;
  const eabKey = await createFleetKey(nodeAt(0), DOMAIN);
  const origins = nodes.map(({ origin }) => origin);
  const { directoryUrl } = nodeAt(0);
  const clients = await openClients(LOAD, directoryUrl, responder.keyAuthorizations, origins);
  const pool = new CsrPool('c');
  const order = async (): Promise<void> => {
    const { failures } = await runFlows(clients, pool, { flows });
    if (failures.length > 0) throw new Error(`under load: ${failures[0]}`);
  };
  const samples: number[][] = [];
  try {
    for (let round = 0; round < 2 * rounds; round++) {
      const devices: Enrolled[] = [];
      const enrollOne = async (i: number): Promise<void> => {
        devices[i] = await enroll(nodeAt(i), `d${round}-${i}.${DOMAIN}`, eabKey);
      };
      const tokens = Array.from({ length: flows }, (_, i) => issuer.token(`w${round}-${i}`));
      const sample = [
        await measure(order),
        await measure(() => runConcurrently(flows, enrollOne)),
        await measure(() => runConcurrently(flows, (i) => renew(nodeAt(i + 1), devices[i]!))),
        await measure(() => runConcurrently(flows, (i) => enrollWithToken(nodeAt(i), tokens[i]!))),
      ];
      print(`${round < rounds ? 'warm-up' : 'round'}: ${sample.map(figure).join(', ')} ms`);
      samples.push(sample);
    }
  } finally {
    for (const client of clients) client.close();
  }
  return samples.slice(rounds);
}

/** Runs as many flows at a time as there are ACME clients. */
async function runConcurrently(
  flows: number,
  flow: (index: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < flows) await flow(next++);
  };
  await Promise.all(Array.from({ length: LOAD.workers }, work));
}
