// The gossip benchmark: what a sync between two of three nodes costs, by records held and changes
// to carry. Both nodes are in this process, with real encryption and SQLite files, but without HTTP.
// Invariant: the writes themselves are not measured, and every round ends with both replicas in
// sync.

import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { keyedHash } from '../../core/crdt/digest.ts';
import { sha256 } from '../../io/pki/crypto/primitives.ts';
import { connectSqlite } from '../../io/store/sql/sqlite-driver.ts';
import { fillDatabase, modelsIn } from '../database/fill.ts';
import { GossipReplica, type Traffic } from '../database/gossip-replica.ts';
import { modelDatabase } from '../database/model-database.ts';
import { type Models, populate } from '../database/population.ts';
import { ownCpuMs } from '../rig/process-usage.ts';
import { openTestbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { DIRECTORY, integers, type Values } from './options.ts';
import { figure, table } from './report.ts';

const OPTIONS = {
  records: integers('records', [10_000, 1_000_000], [1_000, 10_000_000], 'records on each node'),
  directory: DIRECTORY,
};

type GossipOptions = Values<typeof OPTIONS>;

export const gossipBenchmark: Benchmark<typeof OPTIONS, readonly RoundCost[]> = {
  name: 'gossip',
  summary: 'the traffic and CPU time of a sync, by records and changes',
  options: OPTIONS,
  run: runGossip,
  render: renderGossip,
};

interface RoundCost {
  readonly held: number;
  readonly changes: number;
  /** The bodies in both directions. */
  readonly bytes: number;
  /** Summed over both nodes and all threads. */
  readonly cpuMs: number;
}

const HASH = keyedHash([1, 2, 3, 4], sha256);
const NODES = 3;
const CHANGES = [0, 100, 10_000];
const WARMUP_ROUNDS = 40;

async function runGossip(
  options: GossipOptions,
  print: (line: string) => void,
): Promise<readonly RoundCost[]> {
  const testbed = await openTestbed(options.directory);
  try {
    const model = await modelDatabase(testbed);
    const rounds: RoundCost[] = [];
    for (const held of options.records) {
      print(`rounds between two replicas of ${held} records`);
      rounds.push(...(await measureHeld(testbed.directory, model, held)));
    }
    return rounds;
  } finally {
    testbed.close();
  }
}

function renderGossip(rounds: readonly RoundCost[]): string {
  const rows = rounds.map(({ held, changes, bytes, cpuMs }) => {
    return [String(held), String(changes), ...[bytes, bytes / changes, cpuMs].map(figure)];
  });
  return `${table([['records', 'changes', 'bytes', 'bytes a change', 'CPU ms'], ...rows])}\n`;
}

async function measureHeld(
  directory: string,
  model: string,
  held: number,
): Promise<readonly RoundCost[]> {
  // Use new files: SQLite may still hold the previous measurement's auxiliary files.
  const files = [join(directory, `a-${held}.db`), join(directory, `b-${held}.db`)] as const;
  copyFileSync(model, files[0]);
  const models = readModels(model);
  fillDatabase({ file: files[0], count: held, seed: held, hash: HASH });
  copyFileSync(files[0], files[1]);
  const [a, b] = GossipReplica.openPair(files, HASH);
  const costs: RoundCost[] = [];
  try {
    for (let i = 0; i < WARMUP_ROUNDS; i++) await a.exchange(b, { bytes: 0 });
    let seed = 1;
    for (const replica of [a, b]) replica.knowOrigins(NODES);
    for (const changes of CHANGES) {
      const count = changes >= 10_000 ? 2 : changes > 0 ? 10 : 40;
      const traffic: Traffic = { bytes: 0 };
      let cpuMs = 0;
      for (let round = 0; round < count; round++) {
        if (changes > 0) change(a, models, changes, seed++);
        const before = ownCpuMs();
        await a.exchange(b, traffic);
        cpuMs += ownCpuMs() - before;
      }
      costs.push({ held, changes, bytes: traffic.bytes / count, cpuMs: cpuMs / count });
    }
  } finally {
    for (const replica of [a, b]) await replica.close();
  }
  return costs;
}

function readModels(file: string): Models {
  const database = connectSqlite(file);
  try {
    return modelsIn(database);
  } finally {
    database.close();
  }
}

/** New records, like those from issuance. */
function change(replica: GossipReplica, models: Models, count: number, seed: number): void {
  const options = { models, count, seed: 1_000_000_000 + seed, nowMs: Date.now() };
  for (const { state, records } of populate(options, replica.state, HASH)) {
    replica.put(state, records);
  }
}
