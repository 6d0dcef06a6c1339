// Checks each local write of a lease. It either claims the next epoch in the writer's own name, or
// is a renewal or the release by the holder.
// Detects: a claim that reuses or skips an epoch; a node that renews or releases another's lease.
// Misses: whether a claim comes too early (leases.ts).

import { sameJson } from '../../core/crdt/canonical.ts';
import type { Lease } from '../../core/crdt/lattice.ts';
import { LEASE, leaseOf } from '../../core/lease/leases.ts';
import type { Checker } from '../check/checker.ts';
import { recordFinding } from '../check/explanation.ts';
import { perWrite } from '../check/writes.ts';

const INVARIANT = 'a claim takes the next epoch, and only its holder changes it';

export function leaseEpochs(): Checker {
  const hooks = perWrite((node, world) => ({
    write: ({ records, isMerge }, held) => {
      if (isMerge) return undefined;
      for (const record of records) {
        const lease = leaseOf(record);
        if (lease === undefined) continue;
        const replaced = held(record);
        // A swept record that returns with its old lease is left to resurrection.ts.
        if (replaced === undefined && record.kind !== LEASE.name) continue;
        const before = replaced && leaseOf(replaced);
        world.judged();
        if (isAllowed(before, lease, world.nodes[node]!.id)) continue;
        const what = `replaces ${leaseText(before)} with ${leaseText(lease)}`;
        return recordFinding(world, INVARIANT, node, record, what);
      }
      return undefined;
    },
  }));
  return { name: 'lease-epochs', ...hooks };
}

function isAllowed(before: Lease | undefined, lease: Lease, writer: string): boolean {
  if (before && sameJson(before, lease)) return true;
  if (lease.node !== writer) return false;
  if (lease.epoch !== before?.epoch) return lease.epoch === (before?.epoch ?? 0) + 1;
  return before.node === writer && before.claimedAt === lease.claimedAt && !before.released;
}

function leaseText(lease: Lease | undefined): string {
  if (lease === undefined) return 'no lease';
  const state = lease.released ? 'released' : `${lease.renewals} renewals`;
  return `the lease of ${lease.node} in epoch ${lease.epoch} (${state}, claimed at ${lease.claimedAt})`;
}
