// Checks that every repair ends once the faults have.
// Misses: a slow repair; one that falls back to a full sync (repair-cost.ts); a node that repeats a
// comparison for as long as the digests differ (digests.ts).

import { fullSyncWith } from '../../core/crdt/replica.ts';
import { isJsonObject } from '../../core/lib/json.ts';
import { type Checker, perProcess } from '../check/checker.ts';
import { hasRounds } from '../check/traffic.ts';
import type { NodeView, WorldView } from '../world/world.ts';

export function repairWaits(): Checker {
  /** By node, the peers to which its last sync was part of a repair. */
  const sources: Set<string>[] = [];
  const hooks = perProcess(
    ({ node }) => (sources[node] = new Set()),
    (peers, { effects }, world) => {
      for (const effect of effects) {
        if (effect.kind !== 'send-sync') continue;
        if (isJsonObject(effect.ask) && isJsonObject(effect.ask['repair'])) {
          world.judged();
          peers.add(effect.peer);
        } else peers.delete(effect.peer);
      }
      return undefined;
    },
  );
  const isRepairing = ({ index, node }: NodeView, peer: string): boolean => {
    if (node?.context.gossip === undefined) return false;
    const { gossip, replica } = node.context;
    if (!hasRounds(gossip) || !gossip.membership.peers.includes(peer)) return false;
    return sources[index]!.has(peer) || Boolean(fullSyncWith(replica, peer));
  };
  const unsettled = ({ cluster }: WorldView): string | undefined => {
    for (const node of cluster) {
      const source = cluster.find(({ id }) => isRepairing(node, id));
      if (source) return `n${node.index} has not finished its repair from n${source.index}`;
    }
    return undefined;
  };
  return { name: 'repair-waits', assumesHonestPeers: true, ...hooks, unsettled };
}
