// Whether the last sync with a peer is too old to say that the peer is still up.
// A node with no configured peers starts no gossip rounds, so none fails and `reachable` stays true.
// Invariant: a peer that answers each of this node's rounds is never overdue.

import type { GossipConfig } from '../../config/node/gossip.ts';

export type SyncSchedule = Pick<GossipConfig, 'intervalSecs' | 'fanOut'>;

/** In a shuffled rotation, almost two rotations can pass between two turns of one peer. */
const MAX_ROTATIONS = 4;

export function isSyncOverdue(
  lastExchangeMs: number | null,
  peers: number,
  schedule: SyncSchedule,
): boolean {
  return lastExchangeMs !== null && lastExchangeMs > MAX_ROTATIONS * rotationMs(peers, schedule);
}

/** How long it takes until every peer has had a turn. */
export function rotationMs(peers: number, { intervalSecs, fanOut }: SyncSchedule): number {
  const rounds = fanOut === 0 ? 1 : Math.ceil(peers / fanOut);
  return rounds * intervalSecs * 1000;
}
