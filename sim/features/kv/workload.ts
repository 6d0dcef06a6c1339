// The key-value workload: nodes that have only the module of core/features/kv, under the same faults and
// replication checkers as Akamu.

import { kv } from '../../../core/features/kv/kv.ts';
import type { Akamu } from '../../../core/modules.ts';
import { Registry } from '../../../core/runtime/registry.ts';
import { situations } from '../../check/situations.ts';
import { convergence } from '../../invariant/convergence.ts';
import { deletions } from '../../invariant/deletions.ts';
import { digests } from '../../invariant/digests.ts';
import { dots } from '../../invariant/dots.ts';
import { durability } from '../../invariant/durability.ts';
import { durableBeforeVisible } from '../../invariant/durable-before-visible.ts';
import { expiryVotes } from '../../invariant/expiry-votes.ts';
import { firstContact } from '../../invariant/first-contact.ts';
import { leaseEpochs } from '../../invariant/lease-epochs.ts';
import { leases } from '../../invariant/leases.ts';
import { members } from '../../invariant/members.ts';
import { merges } from '../../invariant/merges.ts';
import { monotonicityStored } from '../../invariant/monotonicity-stored.ts';
import { resurrection } from '../../invariant/resurrection.ts';
import { selfRepair } from '../../invariant/self-repair.ts';
import { storms } from '../../invariant/storms.ts';
import { timestamps } from '../../invariant/timestamps.ts';
import { tombstones } from '../../invariant/tombstones.ts';
import { twoDisks } from '../../invariant/two-disks.ts';
import { vector } from '../../invariant/vector.ts';
import { watermarks } from '../../invariant/watermarks.ts';
import { planDestruction } from '../../plan/destruction.ts';
import { planFaults } from '../../plan/faults.ts';
import { planMembers } from '../../plan/members.ts';
import type { World } from '../../world/world.ts';
import { KvClients, planKv } from './clients.ts';
import { kvHolders } from './holders.ts';
import { kvReads } from './reads.ts';

export const KV = {
  modules: new Registry<Akamu>([kv]),
  planners: [planFaults, planMembers, planKv, planDestruction],
  actors: [(world: World) => new KvClients(world)],
  checkers: [
    durability,
    monotonicityStored,
    durableBeforeVisible,
    dots,
    vector,
    resurrection,
    convergence,
    situations,
    leases,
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
    twoDisks,
  ],
  requiredMarks: [
    'kv-put removed a value',
    'kv-delete removed a value',
    'a lease was taken over',
    'records merged from a peer',
  ],
};
