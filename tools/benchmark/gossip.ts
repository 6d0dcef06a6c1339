// The gossip benchmark: what a round between two nodes costs, by records held, nodes in the cluster
// and changes to carry; and how soon a write is on every node.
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
import { type GossipResult, type RoundCost, renderGossip } from './gossip-report.ts';
import { DIRECTORY, toggle, type Values } from './options.ts';
import { measureVisibility, type Visibility } from './visibility.ts';

const OPTIONS = {
  isQuick: toggle('quick', false, 'fewer sizes, in less than a minute'),
  directory: DIRECTORY,
};

type GossipOptions = Values<typeof OPTIONS>;

export const gossipBenchmark: Benchmark<typeof OPTIONS, GossipResult> = {
  name: 'gossip',
  summary: 'the cost of a round by records, changes and nodes, and the replication latency',
  options: OPTIONS,
  run: runGossip,
  render: renderGossip,
  json: (result, options) => ({ options, ...result }),
  hasFailed: ({ failures }) => failures.length > 0,
};

const HASH = keyedHash([1, 2, 3, 4], sha256);
const WARMUP_ROUNDS = 40;

interface Scale {
  readonly held: readonly number[];
  readonly nodes: readonly number[];
  readonly changes: readonly number[];
  readonly clusters: readonly number[];
  readonly writes: number;
}

const FULL: Scale = {
  held: [10_000, 100_000, 1_000_000],
  nodes: [3, 10, 50],
  changes: [0, 1, 100, 10_000],
  clusters: [3, 10],
  writes: 200,
};
const QUICK: Scale = {
  held: [10_000, 50_000],
  nodes: [3, 50],
  changes: [0, 1, 100],
  clusters: [3],
  writes: 40,
};

async function runGossip(
  options: GossipOptions,
  print: (line: string) => void,
): Promise<GossipResult> {
  const testbed = await openTestbed(options.directory);
  const scale = options.isQuick ? QUICK : FULL;
  try {
    const model = await modelDatabase(testbed);
    const rounds: RoundCost[] = [];
    for (const held of scale.held) {
      print(`rounds between two replicas of ${held} records`);
      rounds.push(...(await measureHeld(testbed.directory, model, held, scale)));
    }
    const visibility: Visibility[] = [];
    for (const nodes of scale.clusters) {
      print(`writes on ${nodes} nodes, idle and under load`);
      visibility.push(...(await measureVisibility(testbed, nodes, scale.writes)));
    }
    const failures = visibility.flatMap((one) => one.failures);
    return { isInMemory: testbed.isInMemory, rounds, visibility, failures };
  } finally {
    testbed.close();
  }
}

async function measureHeld(
  directory: string,
  model: string,
  held: number,
  scale: Scale,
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
    for (let i = 0; i < WARMUP_ROUNDS; i++) await a.exchange(b, { messages: 0, bytes: 0 });
    let seed = 1;
    for (const nodes of scale.nodes) {
      for (const replica of [a, b]) replica.knowOrigins(nodes);
      for (const changes of scale.changes) {
        const count = changes >= 10_000 ? 2 : changes >= 100 ? 10 : 40;
        const traffic: Traffic = { messages: 0, bytes: 0 };
        let cpuMs = 0;
        for (let round = 0; round < count; round++) {
          if (changes > 0) change(a, models, changes, seed++);
          const before = ownCpuMs();
          await a.exchange(b, traffic);
          cpuMs += ownCpuMs() - before;
        }
        const { bytes, messages } = traffic;
        const mean = { bytes: bytes / count, messages: messages / count, cpuMs: cpuMs / count };
        costs.push({ held, nodes, changes, rounds: count, ...mean });
      }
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
