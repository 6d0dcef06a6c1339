// The CRL benchmark: how long clients wait while a server builds and sends a large CRL, and
// the next one after one more revocation.
// Invariant: everything is measured from outside a real server process with an SQLite database.

import { X509Certificate } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { readRevocationList } from '../chaos/revocation-list.ts';
import { fillDatabase, recordsFor } from '../database/fill.ts';
import { hashOf, issueOnce } from '../database/model-database.ts';
import { createNode, programIn } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { issueAt, openClients, runFlows } from '../load/load.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { BEFORE, DIRECTORY, integer, integers, type Values } from './options.ts';
import { figure, median, table } from './report.ts';

const OPTIONS = {
  entries: integers('entries', [10_000, 100_000], [1, 1_000_000], 'revoked certificates'),
  rounds: integer('rounds', 3, [1, 100], 'rounds; medians are printed'),
  before: BEFORE,
  directory: DIRECTORY,
};

type CrlOptions = Values<typeof OPTIONS>;

export const crlBenchmark: Benchmark<typeof OPTIONS, CrlResult> = {
  name: 'crl',
  summary: 'how long clients wait while a large CRL is built and sent',
  options: OPTIONS,
  run: runCrl,
  render: renderCrl,
};

interface Round {
  readonly bytes: number;
  /** From the request to the last byte of the CRL. */
  readonly crlMs: number;
  /** The same after one more revocation. */
  readonly nextMs: number;
  /** The slowest request that needs no database: an upper bound on the longest event-loop stall. */
  readonly stallMs: number;
  /** The slowest complete order. */
  readonly issuanceMs: number;
}

export interface CrlResult {
  readonly options: CrlOptions;
  /** Medians over the rounds. */
  readonly rows: readonly (Round & { readonly entries: number; readonly build: string })[];
}

interface Fetched {
  readonly der: Uint8Array;
  readonly ms: number;
}

const WARMUP_FLOWS = 50;
const MAX_FLOWS = 2_000;
const MAX_ATTEMPTS = 10;
const TIMEOUT_MS = 60_000;
const PROBE_INTERVAL_MS = 2;

async function runCrl(options: CrlOptions, print: (line: string) => void): Promise<CrlResult> {
  const testbed = await openTestbed(options.directory);
  const rows: CrlResult['rows'][number][] = [];
  const builds = options.before === undefined ? [undefined] : [options.before, undefined];
  try {
    for (const entries of options.entries) {
      for (const build of builds) {
        print(`${entries} revoked certificates, ${build ?? 'this checkout'}`);
        const program = build && programIn(build);
        const node = await createNode(testbed, `crl${rows.length}`, { program });
        try {
          const medians = await measure(testbed, node, entries, options.rounds);
          rows.push({ entries, build: build === undefined ? 'this' : 'before', ...medians });
        } finally {
          await node.stop();
        }
      }
    }
  } finally {
    testbed.close();
  }
  return { options, rows };
}

async function measure(
  testbed: Testbed,
  node: AkamuProcess,
  entries: number,
  rounds: number,
): Promise<Round> {
  await issueOnce(testbed, node);
  const count = recordsFor(entries);
  fillDatabase({ file: node.databaseFile, count, seed: 1, hash: hashOf(node), isRevoked: true });
  const all: Round[] = [];
  for (let round = 0; round < rounds; round++) {
    const pool = new CsrPool(`r${round}`);
    pool.fill(WARMUP_FLOWS + 1 + 2 * MAX_FLOWS);
    // A node that has just started has no cached CRL, until its verification job needs one.
    await node.start();
    all.push(await measureRound(testbed, node, `r${round}`, pool));
    await node.stop();
  }
  const of = (key: keyof Round): number => median(all.map((round) => round[key]));
  return {
    bytes: of('bytes'),
    crlMs: of('crlMs'),
    nextMs: of('nextMs'),
    stallMs: of('stallMs'),
    issuanceMs: of('issuanceMs'),
  };
}

async function measureRound(
  testbed: Testbed,
  node: AkamuProcess,
  name: string,
  pool: CsrPool,
): Promise<Round> {
  const load = { name, workers: 1, accounts: 1 };
  const clients = await openClients(load, node.directoryUrl, testbed.responder.keyAuthorizations);
  await runFlows(clients, pool, { flows: WARMUP_FLOWS });
  const { serialNumber } = new X509Certificate(await issueAt(testbed, node, pool.take()));
  const first = await measureCrl(node, clients, pool);
  const output = await node.command('revoke', serialNumber);
  const next = await measureCrl(node, clients, pool);
  for (const client of clients) client.close();
  const [had, has] = [first, next].map(({ der }) => readRevocationList(der).entries.size);
  if (has !== had! + 1) throw new Error(`the CRL went from ${had} to ${has} entries: ${output}`);
  return {
    bytes: first.der.length,
    crlMs: first.ms,
    nextMs: next.ms,
    stallMs: Math.max(first.stallMs, next.stallMs),
    issuanceMs: Math.max(first.issuanceMs, next.issuanceMs),
  };
}

/** Fetches the CRL while clients order certificates. */
async function measureCrl(
  node: AkamuProcess,
  clients: Parameters<typeof runFlows>[0],
  pool: CsrPool,
): Promise<Fetched & Pick<Round, 'stallMs' | 'issuanceMs'>> {
  await timedGet(node.directoryUrl);
  let isOver = false;
  const probe = async (): Promise<number> => {
    let slowestMs = 0;
    while (!isOver) {
      slowestMs = Math.max(slowestMs, (await timedGet(node.directoryUrl)).ms);
      await sleep(PROBE_INTERVAL_MS);
    }
    return slowestMs;
  };
  const [run, stallMs, crl] = await Promise.all([
    runFlows(clients, pool, { flows: MAX_FLOWS, isOver: () => isOver }),
    probe(),
    timedGet(`${node.baseUrl}/ca/crl`).finally(() => {
      isOver = true;
    }),
  ]);
  if (run.failures.length > 0) throw new Error(run.failures[0]);
  return { ...crl, stallMs, issuanceMs: Math.max(...run.latenciesMs) };
}

/** Retries after 503, which is the response when a CRL takes more than ten seconds to build. */
async function timedGet(url: string): Promise<Fetched> {
  const beganMs = performance.now();
  for (let attempt = 1; ; attempt++) {
    const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const der = await response.bytes();
    if (response.ok) return { der, ms: performance.now() - beganMs };
    if (response.status !== 503 || attempt === MAX_ATTEMPTS) {
      throw new Error(`${url} returned ${response.status}`);
    }
  }
}

function renderCrl({ rows }: CrlResult): string {
  const titles = ['entries', 'build', 'KiB', 'first ms', 'next ms', 'max stall ms', 'max order ms'];
  const lines = rows.map(({ entries, build, bytes, crlMs, nextMs, stallMs, issuanceMs }) => {
    return [
      String(entries),
      build,
      ...[bytes / 1024, crlMs, nextMs, stallMs, issuanceMs].map(figure),
    ];
  });
  return `${table([titles, ...lines])}\n`;
}
