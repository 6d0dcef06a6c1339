// Who does what is done once for the whole cluster, such as telling people of something: one node at a
// time, by a lease that is watched like the one on an order (leases.ts), and taken over by who asks next.
// Invariant: it saves doing things twice and excludes nobody: on two sides of a partition both do them.

import type { WebResponse } from '../contract/effect.ts';
import type { RecordKey } from '../crdt/record.ts';
import type { Leases } from '../lease/leases.ts';
import { done } from '../runtime/result.ts';
import type { Draft, Transaction } from '../runtime/transaction.ts';

export const DUTY: RecordKey = { kind: 'lease', id: 'duty' };

/** Whether it is this node, which says by asking that it is there. Undefined leases: it works alone. */
export function takeDuty(
  tx: Transaction,
  leases: Leases | undefined,
  unready: string | undefined,
): WebResponse {
  if (unready !== undefined) return done({ isOurs: false });
  if (leases === undefined) return done({ isOurs: true });
  const { kind, id } = DUTY;
  const { monoMs } = tx.now;
  const lease = tx.get(kind, id);
  if (lease === undefined) {
    // Others may claim it in this moment: who asks again knows whose it is.
    tx.create(kind, id, { claim: leases.claimed({ kind, id, fields: {} }, tx.timestamp()).owner });
    return done({ isOurs: false });
  }
  // After a start the lease of another node counts from now.
  const stored = tx.stored(DUTY);
  if (stored !== undefined) leases.observe(stored, monoMs);
  if (leases.isForeign(lease)) {
    if (leases.lapsedMs(lease, monoMs) !== undefined) takeOver(tx, leases, lease);
    return done({ isOurs: false });
  }
  const isOurs = leases.isHeld(lease, monoMs);
  if (!isOurs || leases.isAging(lease, monoMs)) {
    tx.put(kind, id, { claim: leases.continued(lease, tx.timestamp()).owner });
  }
  return done({ isOurs });
}

/** The node that had it has been silent for too long, or has left it. */
function takeOver(tx: Transaction, leases: Leases, lease: Draft): void {
  tx.put(DUTY.kind, DUTY.id, { claim: leases.claimed(lease, tx.timestamp()).owner });
  tx.log('info', 'cluster', 'acquired the lease for cluster-wide jobs', {});
}

/** A lease that lapses says nothing by itself: while nobody asks there is nothing to do. */
export function isDuty({ kind, id }: RecordKey): boolean {
  return kind === DUTY.kind && id === DUTY.id;
}
