// The key-value workload: nodes that have only the module of core/features/kv, under the same faults and
// replication checkers as Akamu.

import { situationsChecker } from '../../check/situations.ts';
import type { DeadEnd } from '../../check/verdict.ts';
import { RUNTIME_CHECKERS } from '../../invariant/all.ts';
import { convergence } from '../../invariant/convergence.ts';
import { deletions } from '../../invariant/deletions.ts';
import { digests } from '../../invariant/digests.ts';
import { dots } from '../../invariant/dots.ts';
import { downloadCost } from '../../invariant/download-cost.ts';
import { durability } from '../../invariant/durability.ts';
import { durableBeforeVisibleChecker } from '../../invariant/durable-before-visible.ts';
import { expiryVotes } from '../../invariant/expiry-votes.ts';
import { firstContact } from '../../invariant/first-contact.ts';
import { type Acknowledges, historyChecker } from '../../invariant/history.ts';
import { hungDisk } from '../../invariant/hung-disk.ts';
import { leaseEpochs } from '../../invariant/lease-epochs.ts';
import { leaseChecker } from '../../invariant/leases.ts';
import { members } from '../../invariant/members.ts';
import { merges } from '../../invariant/merges.ts';
import { monotonicityStored } from '../../invariant/monotonicity-stored.ts';
import { namedLeaseChecker } from '../../invariant/named-leases.ts';
import { readiness } from '../../invariant/readiness.ts';
import { repairCost } from '../../invariant/repair-cost.ts';
import { resurrection } from '../../invariant/resurrection.ts';
import { selfRepair } from '../../invariant/self-repair.ts';
import { storms } from '../../invariant/storms.ts';
import { timestamps } from '../../invariant/timestamps.ts';
import { tombstones } from '../../invariant/tombstones.ts';
import { vector } from '../../invariant/vector.ts';
import { watermarks } from '../../invariant/watermarks.ts';
import { planDestruction } from '../../plan/destruction.ts';
import { planFaults } from '../../plan/faults.ts';
import { isJoiner, planMembers } from '../../plan/members.ts';
import type { Workload } from '../../run.ts';
import { withSplit } from '../../timing/split.ts';
import { WINDOWS } from '../../timing/windows.ts';
import { ESTABLISHED, hasAheadKey } from '../../world/disk.ts';
import { wasAnyRebuilt } from '../../world/rebuilds.ts';
import type { WorldView } from '../../world/world.ts';
import { APPLICATION } from './application.ts';
import { KvClients, type KvCommand, kvWrites, planKv } from './clients.ts';
import { kvHolders } from './holders.ts';
import { kvReads } from './reads.ts';

const acknowledged: Acknowledges = ({ input, response: { status }, written }) => {
  const isWrite = input.kind === 'command' && /^kv-(put|delete)$/.test(input.command.kind);
  return isWrite && status === 200 ? written.filter(({ kind }) => kind === 'kv-entry') : [];
};

function requestedLease(command: unknown): string | undefined {
  const { kind, key } = command as KvCommand;
  return kind === 'kv-lease' ? `kv/${key}` : undefined;
}

/** A new node that cannot rule out lost data waits for an operator. No command here ends that wait. */
function deadEnd(world: WorldView): DeadEnd | undefined {
  const { cluster, options } = world;
  const waiting = cluster.filter(({ disk }) => !disk.metadata.has(ESTABLISHED));
  const hasPart = waiting.some(({ disk }) => hasAheadKey(disk.metadata));
  const isInvited = waiting.some(({ index }) => isJoiner(index, options));
  const hasSource = !wasAnyRebuilt(world) && waiting.length < cluster.length;
  const isLost = world.ledger.replacements.has('emptied') || cluster.length < options.nodes;
  // Nodes that meet an invited one before they have founded the cluster must assume the same.
  const seemsLost = isLost || (isInvited && waiting.length === cluster.length);
  // A listed peer was destroyed before the others had founded the cluster.
  const awaitsPeer = waiting.length === cluster.length && cluster.length < options.nodes;
  const isStuck = (hasPart || isInvited || awaitsPeer) && !hasSource && seemsLost;
  return world.excused('nothing-to-copy', isStuck)
    ? { reason: 'a new node waits for data that is lost', blocks: 'everything' }
    : undefined;
}

export const KV: Workload = {
  application: APPLICATION,
  planners: [withSplit(planFaults, WINDOWS, kvWrites), planMembers, planKv, planDestruction],
  actors: [(world) => new KvClients(world)],
  checkers: [
    durability,
    monotonicityStored,
    durableBeforeVisibleChecker,
    dots,
    vector,
    resurrection,
    convergence,
    situationsChecker,
    () => leaseChecker({ isLeased: ({ kind }) => kind === 'lease' }),
    () => namedLeaseChecker(requestedLease),
    members,
    firstContact,
    deletions,
    kvReads,
    kvHolders,
    digests,
    watermarks,
    tombstones,
    merges,
    timestamps,
    leaseEpochs,
    selfRepair,
    storms,
    expiryVotes,
    hungDisk,
    readiness,
    repairCost,
    downloadCost,
    ...RUNTIME_CHECKERS,
    () => historyChecker(acknowledged),
  ],
  deadEnd,
  requiredMarks: [
    'kv-put removed a value',
    'kv-delete removed a value',
    'a lease was taken over',
    'records merged from a peer',
  ],
};
