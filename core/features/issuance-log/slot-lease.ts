// The log writer lease: one record for the cluster, watched and taken over like the lease on an
// order (core/lease/leases.ts). It is renewed only when the log grows, so a holder without a
// majority loses it.
// Invariant: the lease only avoids competing proposals. Safety does not depend on it.

import type { RecordKey } from '../../crdt/record.ts';
import { LEASE, leaseOf, mayTakeOver } from '../../lease/leases.ts';
import { nodeTag } from '../../lib/id.ts';
import {
  claimed,
  holdsLease,
  isLeaving,
  leaseState,
  renewed,
  takeOver,
} from '../../runtime/leases.ts';
import type { Transaction } from './app.ts';
import type { IssuanceLog } from './issuance-log.ts';
import { type LogReplica, logOf } from './replica.ts';
import { parseOrderName } from './rows.ts';
import { callablePeers, haveVotersChanged, peersOf } from './voters.ts';
import { hasAllVotes } from './votes.ts';

export function slotKey({ policy }: IssuanceLog): RecordKey {
  return { kind: 'lease', id: `log/${policy.id}` };
}

/**
 * Whether this node may write. If the holder has long been idle, the creator of a waiting order may
 * too; that is a single node, so they do not all start at once. A sole voter always may: any other
 * holder is further ahead and needs it to catch up.
 */
export function holdsSlot(tx: Transaction, log: IssuanceLog): boolean {
  const { kind, id } = slotKey(log);
  const lease = tx.get(kind, id);
  if (isLeaving(tx)) return false;
  if (lease === undefined || holdsLease(tx, lease)) return true;
  if (log.slot!.votes.voters.length === 1) return true;
  const own = nodeTag(log.slot!.node);
  const isAwaited = log.orders.first(log.orders.size).some((name) => {
    return parseOrderName(name)?.startsWith(own) === true;
  });
  return isAwaited && mayTakeOver(leaseState(tx, lease));
}

/**
 * Whether this node writes without waiting for the lease to expire, as one node does if the voters
 * must change or the holder has left the cluster. That is the last holder if it can vote, and
 * otherwise the first voter that can.
 */
export function standsInForHolder(tx: Transaction, replica: LogReplica): boolean {
  const { log, node } = replica;
  const { kind, id } = slotKey(log);
  const lease = tx.get(kind, id);
  const holder = lease && leaseOf(lease)?.node;
  if (holder === undefined) return false;
  const isMember = holder === node || peersOf(replica).includes(holder);
  if (isMember && !haveVotersChanged(replica)) return false;
  const running = [node, ...callablePeers(replica).filter((peer) => !log.absent.has(peer))];
  const writers = log.slot!.votes.voters.filter((voter) => running.includes(voter));
  return (writers.includes(holder) ? holder : writers[0]) === node;
}

/** The first writer claims the slot, and renews it for as long as the log grows. */
export function renewSlot(tx: Transaction, log: IssuanceLog): void {
  const { kind, id } = slotKey(log);
  const lease = tx.get(kind, id);
  if (lease === undefined || !holdsLease(tx, lease)) {
    tx.put(LEASE, id, claimed(tx, lease ?? { kind, id, fields: {} }));
  } else if (log.size > log.renewedSize && leaseState(tx, lease) === 'aging') {
    tx.put(LEASE, id, renewed(tx, lease));
    log.renewedSize = log.size;
  }
}

/**
 * Takes over the slot from an idle holder if there is something to write. A released slot is always
 * taken over, so that the next write does not have to settle who holds it.
 */
export function slotExpired(tx: Transaction, key: RecordKey): void {
  const replica = logOf(tx.node);
  const { monoMs } = tx.now;
  if (replica === undefined || slotKey(replica.log).id !== key.id) {
    tx.node.leases!.step(monoMs, { kind: 'removed', key });
    return;
  }
  const { log } = replica;
  const lease = tx.stored(key);
  const { node, votes } = log.slot ?? {};
  const mayVote = votes?.voters.includes(node!) === true && hasAllVotes(votes);
  if (lease === undefined || !mayVote || isLeaving(tx)) return;
  const isLeft = leaseOf(lease)?.released === true;
  const hasWork = log.pendingCount > 0 || haveVotersChanged(replica);
  if (!isLeft && (!hasWork || monoMs < log.writeMonoMs)) return;
  if (!takeOver(tx, lease)) return;
  tx.mark(`the write slot of the log was ${isLeft ? 'released' : 'taken over'}`);
  log.hasPendingWork = true;
  log.schedule(log.writeMonoMs);
}
