// Checks that once faults have stopped, every node's record says which protocol version it speaks
// and which shared settings and name it has. The settings check relies on nothing else.
// Detects: an announcement that a reload, a restore or a copied disk has left stale.
// Misses: a stale announcement while faults last.

import { sameJson } from '../../core/crdt/canonical.ts';
import { readAnnouncement } from '../../core/gossip/versions/announcements.ts';
import { PROTOCOL } from '../../core/gossip/versions/protocol.ts';
import { type Checker, on } from '../check/checker.ts';
import type { NodeView } from '../world/world.ts';

export function announcements(): Checker {
  return {
    name: 'announcements',
    assumesHonestPeers: true,
    ...on({}),
    unsettled: (world) => {
      const { cluster, options } = world;
      if (options.nodes === 1) return undefined;
      world.judged();
      for (const node of cluster) {
        const misled = cluster.find((other) => !isKnownTo(other, node));
        if (misled)
          return {
            reason: `n${misled.index} has a stale announcement of n${node.index}`,
            records: [`node/${node.id}`],
          };
      }
      return undefined;
    },
  };
}

function isKnownTo({ disk }: NodeView, { id, policy }: NodeView): boolean {
  const { protocol, settings, label } = readAnnouncement(
    disk.get('node', id)?.fields['announcement'],
  );
  if (policy.label && label?.name !== policy.label.name) return false;
  return protocol === PROTOCOL && sameJson(settings, policy.fingerprints ?? {});
}
