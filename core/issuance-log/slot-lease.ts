// The lease on the write slot of the log: one record for the cluster, watched and taken over like the
// work on an order (cluster/leases.ts). It is renewed only by who gets the log to grow, so a holder
// that reaches no majority loses it.
// Invariant: it saves votes that get in each other's way, and decides nothing.

import type { RecordKey } from '../crdt/record.ts';
import type { Gossip } from '../gossip/gossip.ts';
import { ownerOf } from '../lease/leases.ts';
import { tagOf } from '../object/creator.ts';
import type { Transaction } from '../runtime/transaction.ts';
import { hasWork } from './composed.ts';
import type { IssuanceLog } from './issuance-log.ts';
import { orderIn } from './rows.ts';
import { remembers } from './votes.ts';

export function slotKey({ policy }: IssuanceLog): RecordKey {
  return { kind: 'lease', id: `log/${policy.id}` };
}

/** After a start: the lease counts from now. */
export function watchSlot(tx: Transaction, log: IssuanceLog, { leases }: Gossip): void {
  const lease = tx.stored(slotKey(log));
  if (lease !== undefined) leases.observe(lease, tx.now.monoMs);
}

/**
 * Whether this node may write. Where nobody has written for long, it also may if a client waits for an
 * order that it has made: that is one node, so they do not all begin at once. The only voter always may:
 * whoever else holds the slot is further on, and needs it there.
 */
export function holdsSlot(tx: Transaction, log: IssuanceLog, { leases }: Gossip): boolean {
  const { kind, id } = slotKey(log);
  const lease = tx.get(kind, id);
  const { monoMs } = tx.now;
  if (monoMs < log.awayMonoMs) return false;
  if (lease === undefined || leases.isHeld(lease, monoMs)) return true;
  if (log.slot!.votes.voters.length === 1) return true;
  const own = tagOf(log.slot!.node);
  const isAwaited = log.orders.first(log.orders.size).some((name) => {
    return orderIn(name)?.startsWith(own) === true;
  });
  return isAwaited && leases.lapsedMs(lease, monoMs) !== undefined;
}

/** The first that writes claims the slot; later on it says that it is still there. */
export function renewSlot(tx: Transaction, log: IssuanceLog, { leases }: Gossip): void {
  const { kind, id } = slotKey(log);
  const lease = tx.get(kind, id);
  if (lease === undefined) {
    tx.create(kind, id, { claim: leases.claimed({ kind, id, fields: {} }, tx.timestamp()).owner });
  } else if (!leases.isHeld(lease, tx.now.monoMs)) {
    tx.put(kind, id, { claim: leases.claimed(lease, tx.timestamp()).owner });
  } else if (log.size > log.renewedSize && leases.isAging(lease, tx.now.monoMs)) {
    tx.put(kind, id, { claim: leases.continued(lease, tx.timestamp()).owner });
    log.renewedSize = log.size;
  }
}

/**
 * Takes the slot over: from a node that has not written for too long, if there is something to write; from
 * one that has left it, in any case, so that whoever writes next need not ask whose it is.
 */
export function seizeSlot(tx: Transaction, log: IssuanceLog, { leases, membership }: Gossip): void {
  const { kind, id } = slotKey(log);
  const lease = tx.get(kind, id);
  const { monoMs } = tx.now;
  const { node, votes } = log.slot ?? {};
  const mayVote = votes?.voters.includes(node!) === true && remembers(votes);
  if (!mayVote || monoMs < log.awayMonoMs) return;
  if (lease === undefined || leases.lapsedMs(lease, monoMs) === undefined) return;
  const isLeft = ownerOf(lease)?.released === true;
  if (!isLeft && (!hasWork(log, node!, membership) || monoMs < log.writeMonoMs)) return;
  tx.put(kind, id, { claim: leases.claimed(lease, tx.timestamp()).owner });
  tx.mark(
    isLeft ? 'the write slot of the log was left' : 'the write slot of the log was taken over',
  );
  log.isWanting = true;
  log.hurry(log.writeMonoMs);
}
