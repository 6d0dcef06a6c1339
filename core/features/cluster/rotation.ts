// KEM key rotation: decides when a node may rotate, and announces the new key. In between, the
// shell generates the key and stores it durably. A node can decrypt with its current and its
// previous key, so peers may use either.
// Invariant: no key is discarded while a live member may know no later one. Messages from a member
// that was unreachable for longer fail at first. The two nodes then repeat the handshake (`doubt`
// in core/gossip/members/membership.ts), or the node that has started is told who is calling, which
// needs no key.

import { covers } from '../../crdt/version-vector.ts';
import type { Gossip } from '../../gossip/gossip.ts';
import type { NodeDescriptor } from '../../gossip/members/descriptor.ts';
import type { Wait } from '../../runtime/module.ts';
import { done, refusal } from '../../runtime/result.ts';
import type { Transaction } from './app.ts';
import { DUPLICATE } from './commands.ts';

/** The maximum number of members named in an error. */
const MAX_NAMED = 5;
/** Nothing writes this key, so this is a plain delay. */
const DUPLICATE_CHECK: Wait = { key: { kind: 'pause', id: '' }, ms: 500 };

/**
 * Whether this node may rotate now; it need not be ready. A node whose database predates its last
 * rotation cannot decrypt anything until it rotates again, so it does not wait for its peers.
 * `later` is then the descriptor that they know.
 */
export function mayRotate(
  tx: Transaction,
  cluster: Gossip,
  { later }: { readonly later?: NodeDescriptor },
) {
  const { membership } = cluster;
  if (membership.isRemoved) {
    const next = {
      fix: 'to bring it back with new keys, stop it and run',
      command: 'akamu node rejoin',
    };
    return refusal('conflict', 'this node was removed from the cluster', next);
  }
  if (membership.isOffline) return DUPLICATE;
  if (!membership.isLoaded) {
    return refusal('unavailable', 'this node is starting', 'retry in a moment');
  }
  if (later && !tx.memory.waited) tx.gossip({ kind: 'outdated', descriptor: later });
  // If a copy of this node is running, a new key would take its peers away from it.
  if (later && !membership.duplicates.mayRenew) return DUPLICATE_CHECK;
  const missing = later ? [] : uninformed(tx, cluster);
  if (missing.length === 0) return done({ node: membership.self.node });
  return refusal(
    'rotation_pending',
    `some nodes have not confirmed this node's current key yet: ${named(missing, cluster)}`,
    { fix: 'retry after one or two gossip rounds; see', command: 'akamu cluster status' },
  );
}

/** Switches to the new key and writes it to this node's record. */
export function announceRotation(
  tx: Transaction,
  _: Gossip,
  { descriptor }: { readonly descriptor: NodeDescriptor },
  by: string | undefined,
) {
  tx.gossip({ kind: 'rotate', descriptor, by });
  return done({ ...descriptor });
}

/** Live members that may not have this node's current descriptor. */
function uninformed(tx: Transaction, { membership, links }: Gossip): readonly string[] {
  const dot = tx.stored({ kind: 'node', id: membership.self.node })?.dot;
  const live = links.live(tx.now.monoMs);
  const members = [...membership.peers].sort();
  return members.filter((node) => {
    // One failed call does not mean it is gone, and a passive node only knows its callers.
    const isCalled = !membership.isPassive && links.to(node).mayBeUp();
    const isLive = isCalled || live.includes(node);
    const seen = links.to(node).seen;
    return isLive && !(dot !== undefined && seen !== undefined && covers(seen, dot));
  });
}

function named(nodes: readonly string[], { membership }: Gossip): string {
  const first = nodes.slice(0, MAX_NAMED).map((node) => `${node} at ${membership.urlOf(node)}`);
  const more = nodes.length - first.length;
  return [...first, ...(more > 0 ? [`${more} more`] : [])].join(', ');
}
