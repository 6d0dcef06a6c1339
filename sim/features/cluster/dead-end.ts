// The state of a cluster from which clients cannot be served, even without faults.

import type { DeadEnd } from '../../check/verdict.ts';
import { durabilityOf } from '../../world/build.ts';
import type { WorldView } from '../../world/world.ts';

/** With `strict` durability, the last node of a cluster refuses every write. */
export function loneStrictNode(world: WorldView): DeadEnd | undefined {
  const { cluster, nodes, options } = world;
  const [last] = cluster;
  const isAlone = nodes.length > 1 && cluster.length === 1 && last!.isReady;
  const isStuck = isAlone && durabilityOf(options) === 'strict';
  return world.excused('no-second-disk', isStuck)
    ? { reason: 'only one node is left, and strict durability needs two', blocks: 'actors' }
    : undefined;
}
