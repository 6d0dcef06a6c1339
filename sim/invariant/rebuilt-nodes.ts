// Checks that, once faults have ended, the members on every disk are exactly the nodes that run.
// Detects: a rebuilt node whose old identity stays a member; a running node that stays replaced.
// Misses: runs in which no node was rebuilt; URLs where no node runs;
// old identities in runs with `shortNames` or clones, once a machine has left.

import { descriptorFromRecord, NODE } from '../../core/gossip/members/descriptor.ts';
import { replacedBy } from '../../core/gossip/members/replacement.ts';
import { type Checker, on } from '../check/checker.ts';
import { areRebuildsAmbiguous, wasAnyRebuilt } from '../world/rebuilds.ts';
import type { NodeView, WorldView } from '../world/world.ts';

export function succession(): Checker {
  return {
    name: 'succession',
    assumesHonestPeers: true,
    ...on({}),
    unsettled: (world) => {
      // Only a peer can notice that another node answers at a member's URL.
      if (!wasAnyRebuilt(world) || world.cluster.length < 2) return undefined;
      world.judged();
      return world.cluster.map((node) => faultOf(node, world)).find((fault) => fault !== undefined);
    },
  };
}

function faultOf({ index, disk }: NodeView, world: WorldView) {
  const { cluster } = world;
  for (const record of disk.records()) {
    if (record.kind !== 'node' || NODE.read(record, 'status') === 'removed') continue;
    const { id } = record;
    const isRunning = cluster.some((node) => node.id === id);
    if (replacedBy(record) !== undefined) {
      if (isRunning)
        return {
          reason: `n${index} counts ${id} as replaced, although it is running`,
          records: [`node/${id}`],
        };
      continue;
    }
    const url = descriptorFromRecord(record)?.url;
    const there = cluster.find((node) => url === `http://n${node.index}`);
    if (isRunning || there === undefined) continue;
    if (world.excused('displaced-member', areRebuildsAmbiguous(world))) continue;
    return {
      reason: `n${index} counts ${id} as a member, although ${there.id} runs at its URL`,
      records: [`node/${id}`, `node/${there.id}`],
    };
  }
  return undefined;
}
