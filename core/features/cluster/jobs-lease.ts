// Elects the node that runs cluster-wide jobs, such as sending notifications. The holder has an
// ordinary lease; once it expires, the next node to poll takes it over.
// Invariant: the lease is advisory. Each side of a partition elects a node, so jobs must be idempotent.

import { acquire } from '../../runtime/leases.ts';
import { done } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';

export const JOBS_LEASE = 'duty';

export function acquireJobsLease(tx: Transaction) {
  const outcome = tx.unready === undefined ? acquire(tx, JOBS_LEASE) : 'not held';
  if (outcome === 'taken over')
    tx.log('info', 'cluster', 'acquired the lease for cluster-wide jobs');
  return done({ isOurs: outcome === 'held' });
}
