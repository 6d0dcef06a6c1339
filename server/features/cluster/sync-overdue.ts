// Whether the last sync with a peer is too old to say that the peer is still up.
// A node with no configured peers starts no gossip rounds, so none fails and `reachable` stays true.
// Invariant: a peer that answers each of this node's rounds is never overdue.

import type { GossipConfig } from '../../config/node/gossip.ts';

/** In a shuffled rotation, almost two rotations can pass between two turns of one peer. */
const MAX_ROTATIONS = 4;

export function isSyncOverdue(
  lastExchangeMs: number | null,
  peers: number,
  { intervalSecs, fanOut }: Pick<GossipConfig, 'intervalSecs' | 'fanOut'>,
): boolean {
  const rounds = fanOut === 0 ? 1 : Math.ceil(peers / fanOut);
  return lastExchangeMs !== null && lastExchangeMs > MAX_ROTATIONS * rounds * intervalSecs * 1000;
}
