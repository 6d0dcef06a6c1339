// Upgrades a cluster from the previous release to this build, node by node, under client load.
// Invariant: each node is taken out of the balancer before it is stopped, so no client's
// connection breaks.

import { setTimeout as sleep } from 'node:timers/promises';
import type { TestCluster } from './cluster.ts';

/** Time for the node's in-flight requests to finish. */
const DRAIN_MS = 1_000;

export async function upgradeNode(cluster: TestCluster, node: number): Promise<void> {
  const akamu = cluster.nodes[node]!;
  cluster.balancer.use(node, false);
  await sleep(DRAIN_MS);
  await akamu.stop();
  akamu.upgrade();
  await akamu.start();
  cluster.balancer.use(node, true);
}
