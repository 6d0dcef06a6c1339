// The issuance log benchmark: a standalone node logs the certificates in its database, and then
// inclusion proofs are read.
// Invariant: the node and its database are production code; only its clock jumps, to skip pauses.
// Certificates are JSON, as in the tests of the core.

import { hash } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { changedMetadata } from '../../core/crdt/metadata.ts';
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
import { LogReader, storedProof } from '../../server/features/issuance-log/log-reader.ts';
import { ownCpuMs } from '../rig/process-usage.ts';
import { openTestbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { DIRECTORY, integer, type Values } from './options.ts';
import { figure } from './report.ts';

const OPTIONS = {
  entries: integer('entries', 1_000_000, [1_024, 10_000_000], 'certificates in the log'),
  directory: DIRECTORY,
};

type LogOptions = Values<typeof OPTIONS>;

export const logBenchmark: Benchmark<typeof OPTIONS, number> = {
  name: 'log',
  summary: 'the CPU time of an inclusion proof in a long issuance log',
  options: OPTIONS,
  run: runLog,
  render: (cpuMs) => `an inclusion proof takes ${figure(cpuMs)} ms of CPU\n`,
};

const PROOFS = 2_000;
const LOG = 'bench';
const ORIGIN = 'bench.1';
/** How far the node's clock jumps on every read. */
const LEAP_MS = 1_000;
const PART = 1_024;
const PAGE = 5_000;
const MAX_SILENCE_MS = 120_000;

async function runLog(
  { entries, directory }: LogOptions,
  print: (line: string) => void,
): Promise<number> {
  const testbed = await openTestbed(directory);
  const store = await openSqlite(SCHEMA, join(testbed.directory, 'node.db'));
  try {
    print(`logging ${entries} certificates`);
    await fillLog(store, entries);
    return await measureProofs(new LogReader(store, LOG), entries);
  } finally {
    await store.close();
    testbed.close();
  }
}

async function fillLog(store: Store, count: number): Promise<void> {
  for (let from = 0; from < count; from += PAGE) {
    const numbers = range(from, Math.min(count, from + PAGE));
    await store.commit({ records: numbers.map(certificate), forget: [], meta: new Map() });
  }
  let failure: unknown;
  const fail = (error: unknown): void => {
    failure = error;
  };
  const first = { ...emptyReplica(SCHEMA, ORIGIN, 'bench'), seq: count };
  await store.commit({ records: [], forget: [], meta: changedMetadata(undefined, first) });
  const driver = start(store, first, fail);
  const reader = new LogReader(store, LOG);
  try {
    let before = 0;
    let sinceMs = performance.now();
    for (;;) {
      const now = (await reader.checkpoint())?.size ?? 0;
      // The first entry is the null entry.
      if (now > count) return;
      if (now > before) [before, sinceMs] = [now, performance.now()];
      const isStuck = performance.now() - sinceMs > MAX_SILENCE_MS;
      if (failure !== undefined || isStuck) throw new Error(`the log stays at ${now}: ${failure}`);
      await sleep(20);
    }
  } finally {
    await driver.close();
  }
}

/** Mean CPU time of a proof within a recent subtree, as for an order from the log's own CA. */
async function measureProofs(reader: LogReader, entries: number): Promise<number> {
  const end = entries - (entries % PART);
  const part = { start: end - PART, end };
  const proveAll = async (): Promise<void> => {
    for (let at = 0; at < PROOFS; at++) {
      await storedProof(reader, (tiles) => inclusionProof(tiles, part.start + (at % PART), part));
    }
  };
  await proveAll();
  const startMs = ownCpuMs();
  await proveAll();
  return (ownCpuMs() - startMs) / PROOFS;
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
