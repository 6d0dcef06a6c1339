// Checks that a node whose sync with a peer has failed invites reverse syncs when that peer calls.
// Otherwise a one-way firewall would cut it off, and clients alone cannot tell that from a partition.
// Misses: an invitation that the peer ignores; calls that hang but have not failed yet.

import { isJsonObject } from '../../core/lib/json.ts';
import { type Checker, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';

const INVARIANT = 'a node that cannot call a peer invites reverse syncs';

export function reverseSyncs(): Checker {
  /** By node and peer: the syncs that have failed since the peer last responded. */
  const failures: Map<string | undefined, number>[] = [];
  const hooks = on({
    start: ({ node }) => void (failures[node] = new Map()),
    step: ({ node, input }) => {
      if (input.kind !== 'unreachable') return;
      failures[node]!.set(input.peer, (failures[node]!.get(input.peer) ?? 0) + 1);
    },
    visible: ({ node, effect }) => void (effect.kind === 'members' && failures[node]!.clear()),
    delivered: ({ message: { to, senderId, content } }) => {
      if (content.kind === 'page') failures[to]?.delete(senderId);
    },
    sent: ({ message: { from, to, content } }, world) => {
      // Only a sync response between two current releases names a protocol.
      if (content.kind !== 'page' || !isJsonObject(content.page) || !content.page['protocol'])
        return;
      // A single failure may be that of a sync from before the last response.
      if ((failures[from]!.get(world.nodes[to]!.id) ?? 0) < 2) return;
      world.judged();
      if (content.page['reverse'] === true) return;
      return nodeFinding(world, INVARIANT, from, `cannot call n${to}, but sends it no invitation`);
    },
  });
  return { name: 'reverse-syncs', assumesHonestPeers: true, ...hooks };
}
