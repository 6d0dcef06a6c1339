// Our own server under test, configured as an operator would and started from its entry point.
// Invariant: it validates over real http-01 and keeps its state in a database file, whose writes
// are as durable as the product makes them by default.
// Never here: imports from the product; the benchmark uses only its public interfaces.

import { mkdtempSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type AkamuOptions, AkamuProcess } from '../rig/akamu-process.ts';
import { TestCluster } from '../rig/cluster.ts';
import { untilEqual } from '../rig/cluster-status.ts';
import type { Testbed } from '../rig/testbed.ts';

/** The sum of a metric over its labels in Prometheus text format, or undefined when absent. */
export function sumOfMetric(text: string | undefined, name: string): number | undefined {
  const sample = new RegExp(`^${name}(?:\\{.*\\})? (\\S+)`, 'gm');
  const values = [...(text ?? '').matchAll(sample)].map((match) => Number(match[1]));
  return values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0);
}

/** A cluster node on plain HTTP. It has no peers yet, and is not started. */
export async function createNode(
  { directory, validation }: Testbed,
  name: string,
  options: Partial<AkamuOptions> = {},
): Promise<AkamuProcess> {
  const defaults = { directory: join(directory, name), validation, tls: false } as const;
  return (await AkamuProcess.create({ ...defaults, ...options })).setPeers([]);
}

/** Starts a cluster with the default gossip interval, and waits until its nodes agree. */
export async function startCluster(
  { directory, validation }: Testbed,
  size: number,
  options: Partial<AkamuOptions> = {},
  { isTls = false } = {},
): Promise<TestCluster> {
  const cluster = await TestCluster.start({
    directory: mkdtempSync(join(directory, 'cluster-')),
    databases: Array.from({ length: size }, () => 'sqlite'),
    validation,
    each: { gossip: {}, ...options },
    isDirect: true,
    isTls,
  });
  await untilEqual(cluster.nodes).catch(async (error: unknown) => {
    await cluster.close();
    throw error;
  });
  return cluster;
}

/** The entry point of another built checkout. */
export function programIn(checkout: string): string {
  return resolve(checkout, 'dist/server/main.js');
}
