// The issuance log benchmark: a standalone node logs the certificates in its database and then new
// ones, while proofs and tiles are read.
// Invariant: the node and its database are production code; only its clock jumps, to skip pauses.
// Certificates are JSON, as in the tests of the core.

import { hash } from 'node:crypto';
import { rmSync, statfsSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { changedMetadata, replicaFrom } from '../../core/crdt/metadata.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import { emptyReplica, type ReplicaState } from '../../core/crdt/replica.ts';
import { inclusionProof } from '../../core/features/issuance-log/proof.ts';
import { nonceIssuerId } from '../../core/gossip/members/descriptor.ts';
import { SCHEMA } from '../../core/modules.ts';
import { Node } from '../../core/node.ts';
import { POLICY, PRIMITIVES } from '../../core/testing/rig.ts';
import { entropy } from '../../io/host.ts';
import { openSqlite } from '../../io/store/sql/sqlite.ts';
import type { Store } from '../../io/store/store.ts';
import { Driver } from '../../server/driver.ts';
import { LogReader } from '../../server/features/issuance-log/log-reader.ts';
import { storedProof } from '../../server/features/issuance-log/stored-proof.ts';
import { growthProof } from '../../server/features/issuance-log/witness.ts';
import type { Benchmark } from './benchmark.ts';
import { type LogReading, type LogResult, renderLog } from './log-report.ts';
import { checkSizes, DIRECTORY, integer, type Values } from './options.ts';

const OPTIONS = {
  from: integer('from', 10_000, [1_000, 1_000_000], 'entries in the short log'),
  to: integer('to', 1_000_000, [1_000, 10_000_000], 'entries in the long log'),
  directory: DIRECTORY,
};

type LogOptions = Values<typeof OPTIONS>;

export const logBenchmark: Benchmark<typeof OPTIONS, LogResult> = {
  name: 'log',
  summary: 'the cost of a short issuance log and of a long one',
  options: OPTIONS,
  check: checkSizes,
  run: runLog,
  render: renderLog,
  json: (result, options) => ({ options, ...result }),
};

/** How many operations are measured at each size. */
interface Samples {
  readonly appends: number;
  readonly reads: number;
}

const SAMPLES: Samples = { appends: 2_048, reads: 2_000 };
const LOG = 'bench';
const ORIGIN = 'bench.1';
const SETTLE_MS = 100;
const TMPFS_MAGIC = 0x01021994;
/** How far the node's clock jumps on every read. */
const LEAP_MS = 1_000;
const PART = 1_024;
const PAGE = 5_000;
const MAX_SILENCE_MS = 120_000;

export async function runLog(
  options: LogOptions,
  print: (line: string) => void,
  samples: Samples = SAMPLES,
): Promise<LogResult> {
  const base = options.directory ?? tmpdir();
  const readings: LogReading[] = [];
  for (const count of [options.from, options.to]) {
    const directory = await mkdtemp(join(base, 'akamu-bench-log-'));
    try {
      const store = await openSqlite(SCHEMA, join(directory, 'node.db'));
      readings.push(await read(store, count, samples, print).finally(() => store.close()));
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  }
  return { isInMemory: statfsSync(base).type === TMPFS_MAGIC, readings };
}

async function read(
  store: Store,
  count: number,
  { appends, reads }: Samples,
  print: (line: string) => void,
): Promise<LogReading> {
  for (let from = 0; from < count; from += PAGE) {
    const numbers = range(from, Math.min(count, from + PAGE));
    await store.commit({ records: numbers.map(certificate), forget: [], meta: new Map() });
  }
  print(`${count} certificates are in the database`);
  let failure: unknown;
  const fail = (error: unknown): void => {
    failure = error;
  };
  const first = { ...emptyReplica(SCHEMA, ORIGIN, 'bench'), seq: count };
  await store.commit({ records: [], forget: [], meta: changedMetadata(undefined, first) });
  const driver = start(store, first, fail);
  const reader = new LogReader(store, LOG);
  const grownTo = async (size: number): Promise<void> => {
    let before = 0;
    let sinceMs = performance.now();
    for (;;) {
      const now = (await reader.checkpoint())?.size ?? 0;
      if (now >= size) return;
      if (now > before) [before, sinceMs] = [now, performance.now()];
      const isStuck = performance.now() - sinceMs > MAX_SILENCE_MS;
      if (failure !== undefined || isStuck) throw new Error(`the log stays at ${now}: ${failure}`);
      await sleep(20);
    }
  };
  const measure = async (): Promise<Omit<LogReading, 'startUs'>> => {
    // The first entry is the null entry.
    const takenInUs = (await cpuUsOf(() => grownTo(count + 1))) / count;
    print(`the log has ${count + 1} entries`);
    const appendedUs = await cpuUsOf(async () => {
      for (const number of range(count, count + appends)) await issue(driver, number);
      await grownTo(count + 1 + appends);
    });
    const entries = count + 1 + appends;
    // As for an order from the log's own CA: a proof within a recently appended subtree.
    const end = entries - (entries % PART);
    const part = { start: end - PART, end };
    const proofUs = await meanUs(reads, (at) => {
      return storedProof(reader, (tiles) => inclusionProof(tiles, part.start + (at % PART), part));
    });
    const growthUs = await meanUs(reads, (at) =>
      growthProof(reader, 1 + ((at * 7_919) % entries), entries),
    );
    const tileUs = await meanUs(reads, (at) =>
      reader.tile(0, (at * 7_919) % Math.floor(entries / 256)),
    );
    const heapBytes = restingHeap();
    return {
      entries,
      takenInUs,
      appendedUs: appendedUs / appends,
      proofUs,
      growthUs,
      tileUs,
      heapBytes,
    };
  };
  // A node that is left running would keep the process alive after a failure.
  const reading = await measure().finally(() => driver.close());
  const replica = replicaFrom(SCHEMA, await store.meta(), 'again') as ReplicaState;
  const startUs = await cpuUsOf(async () => {
    const again = start(store, replica, fail);
    while (failure === undefined && (await isCounting(again)));
    await again.close();
  });
  return { ...reading, startUs };
}

/** Whether the scan for unlogged certificates is still running. It begins shortly after startup. */
async function isCounting(driver: Driver): Promise<boolean> {
  await sleep(SETTLE_MS);
  const answer = await driver.command({ kind: 'log-status' });
  return !answer?.ok || answer.value.isCounting;
}

function start(store: Store, replica: ReplicaState, fail: (error: unknown) => void): Driver {
  const node = new Node({
    node: 'bench',
    replica,
    nonces: { issuer: nonceIssuerId('bench'), boot: entropy(4), key: entropy(32) },
    policy: {
      ...POLICY,
      log: { id: LOG, founder: 'bench', intervalMs: 1000, voteFile: 'bench 0' },
    },
    primitives: PRIMITIVES,
  });
  const never = (): never => {
    throw new Error('the log benchmark must not call this port');
  };
  let looks = 0;
  return new Driver(node, {
    now: () => ({ wallMs: Date.now(), monoMs: performance.now() + LEAP_MS * ++looks }),
    entropy,
    store,
    validate: never,
    permit: never,
    issue: never,
    buildCrl: never,
    logKey: () => ({
      sign: ({ size }) => ({ note: `${LOG} ${size}`, signatures: [] }),
      voteFile: () => undefined,
      writeVoteFile: () => Promise.resolve(),
    }),
    log: () => {},
    audited: () => {},
    watch: { input: () => {}, effect: () => {}, commit: () => {} },
    stalled: () => {},
    recovered: () => {},
    fail,
  });
}

async function issue(driver: Driver, number: number): Promise<void> {
  const { ca, order, identifiers, ...issued } = certificateSpecFor(number);
  const serial = serialOf(number);
  const result = await driver.command({
    kind: 'own-certificate',
    ca,
    order,
    identifiers,
    certificate: { serial, ...issued },
  });
  if (!result?.ok) throw new Error(`cannot store a certificate: ${result?.error ?? 'no response'}`);
}

/** Mean CPU time per call. */
async function meanUs(reads: number, act: (at: number) => Promise<unknown>): Promise<number> {
  const all = async (): Promise<void> => {
    for (let at = 0; at < reads; at++) await act(at);
  };
  await all();
  return (await cpuUsOf(all)) / reads;
}

async function cpuUsOf(act: () => Promise<void>): Promise<number> {
  const before = process.cpuUsage();
  await act();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}

function restingHeap(): number {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  return process.memoryUsage().heapUsed;
}

function certificate(number: number): StoredRecord {
  const made = { at: '000000000001-0000-bench', value: certificateSpecFor(number) };
  const dot = { origin: ORIGIN, seq: number + 1 };
  return { kind: 'certificate', id: serialOf(number), fields: { made, status: 'valid' }, dot };
}

function certificateSpecFor(number: number) {
  const spkiHash = hash('sha256', `key ${number}`, 'base64url');
  const identifiers = [{ type: 'dns', value: `${number}.test` }] as const;
  const times = { notBeforeMs: 0, notAfterMs: 4_000_000_000_000 };
  // A node stores only records that match what `PRIMITIVES` reads from their certificate.
  const der = btoa(JSON.stringify({ serial: serialOf(number), spkiHash, ...times }));
  return { ca: 'default', order: `o${number}`, account: 'a', identifiers, spkiHash, der, ...times };
}

/** Unordered, like real ones. */
function serialOf(number: number): string {
  return hash('sha256', `serial ${number}`, 'hex').slice(0, 32);
}

function range(from: number, to: number): readonly number[] {
  return Array.from({ length: to - from }, (_, at) => from + at);
}
