// A node gets a new KEM key: when it may, and how its cluster hears of it. The shell makes the key
// and has it durable in between.
// A node opens what is sealed to its key and to the one before, so whoever knows either is
// understood. Invariant: no key is given up while a member that is there may know no later one. A
// member that was away longer is not understood at first: then the two introduce themselves anew
// (`doubt` in core/gossip/membership.ts), or the node that has started is told who calls
// (`callPeer` in core/gossip/session.ts), which takes no key.

import type { Transaction } from '../contract/akamu.ts';
import { covers } from '../crdt/version-vector.ts';
import type { NodeDescriptor } from '../gossip/descriptor.ts';
import type { Gossip } from '../gossip/gossip.ts';
import { done, refusal } from '../runtime/result.ts';

/** Members that a refusal names. */
const MAX_NAMED = 5;

/**
 * Whether this node may replace its key now. It need not serve. One whose database is older than its
 * last rotation understands nobody before it has rotated, and so need not wait for anybody.
 */
export function mayRotate(
  tx: Transaction,
  cluster: Gossip,
  { isOutdated }: { readonly isOutdated?: boolean },
) {
  const { membership } = cluster;
  if (membership.isRemoved) {
    const fix = 'to rejoin, start it with an empty database, which also gives it new keys';
    return refusal('conflict', 'this node was removed from the cluster', fix);
  }
  if (!membership.isLoaded) {
    return refusal('unavailable', 'this node is starting', 'retry in a moment');
  }
  const missing = isOutdated ? [] : uninformed(tx, cluster);
  if (missing.length === 0) return done({ node: membership.self.node });
  return refusal(
    'rotation_pending',
    `some nodes have not confirmed this node's current key yet: ${named(missing, cluster)}`,
    'retry after one or two gossip rounds; see: akamu cluster status',
  );
}

/** This node has a new key: it goes by it, and writes it into its record. */
export function announceRotation(
  tx: Transaction,
  _: Gossip,
  { descriptor }: { readonly descriptor: NodeDescriptor },
  by: string | undefined,
) {
  tx.gossip({ kind: 'rotate', descriptor, by });
  return done({ ...descriptor });
}

/** Members that are there and may not know how this node introduces itself now. */
function uninformed(tx: Transaction, { membership, rounds }: Gossip): readonly string[] {
  const dot = tx.stored({ kind: 'node', id: membership.self.node })?.dot;
  const live = rounds.live(tx.now.monoMs);
  const members = [...membership.peers].sort();
  return members.filter((node) => {
    // One failed call does not say that it is gone; and who calls nobody only knows who has called.
    const isCalled = !membership.isPassive && rounds.isReachable(node);
    const isThere = isCalled || live.includes(node);
    const seen = rounds.seenBy(node);
    return isThere && !(dot !== undefined && seen !== undefined && covers(seen, dot));
  });
}

function named(nodes: readonly string[], { membership }: Gossip): string {
  const first = nodes.slice(0, MAX_NAMED).map((node) => `${node} at ${membership.urlOf(node)}`);
  const more = nodes.length - first.length;
  return [...first, ...(more > 0 ? [`${more} more`] : [])].join(', ');
}
