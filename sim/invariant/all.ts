// The checkers of replication, one per invariant. They know no feature.

import type { CheckerFactory } from '../check/checker.ts';
import { announcements } from './announcements.ts';
import { caches } from './caches.ts';
import { clockStatus } from './clock-status.ts';
import { convergence } from './convergence.ts';
import { copies } from './copies.ts';
import { deletions } from './deletions.ts';
import { deltaCost } from './delta-cost.ts';
import { digests } from './digests.ts';
import { dots } from './dots.ts';
import { downloadCost } from './download-cost.ts';
import { durability } from './durability.ts';
import { expiryVotes } from './expiry-votes.ts';
import { firstContact } from './first-contact.ts';
import { founding } from './founding.ts';
import { gossipLog } from './gossip-log.ts';
import { gossipWaits } from './gossip-waits.ts';
import { hungDisk } from './hung-disk.ts';
import { inquiryWaits } from './inquiry-waits.ts';
import { leaseEpochs } from './lease-epochs.ts';
import { linkStatus } from './link-status.ts';
import { memberStatus } from './member-status.ts';
import { members } from './members.ts';
import { merges } from './merges.ts';
import { monotonicityStored } from './monotonicity-stored.ts';
import { peerCalls } from './peer-calls.ts';
import { pendingEffects } from './pending-effects.ts';
import { protocols } from './protocols.ts';
import { readiness } from './readiness.ts';
import { succession } from './rebuilt-nodes.ts';
import { recovery } from './recovery.ts';
import { repairCost } from './repair-cost.ts';
import { repairWaits } from './repair-waits.ts';
import { replays } from './replays.ts';
import { resurrection } from './resurrection.ts';
import { reversePolls } from './reverse-polls.ts';
import { reverseSyncs } from './reverse-syncs.ts';
import { selfRepair } from './self-repair.ts';
import { storms } from './storms.ts';
import { sweeps } from './sweeps.ts';
import { syncCost } from './sync-cost.ts';
import { timestamps } from './timestamps.ts';
import { tombstones } from './tombstones.ts';
import { vector } from './vector.ts';
import { waits } from './waits.ts';
import { watermarks } from './watermarks.ts';
import { wrongClock } from './wrong-clock.ts';

/** Those of the runtime's own bookkeeping. Every workload has them. */
export const RUNTIME_CHECKERS: readonly CheckerFactory[] = [
  waits,
  pendingEffects,
  peerCalls,
  caches,
  deltaCost,
  sweeps,
  reversePolls,
  replays,
];

export const REPLICATION_CHECKERS: readonly CheckerFactory[] = [
  durability,
  monotonicityStored,
  dots,
  vector,
  resurrection,
  convergence,
  members,
  firstContact,
  founding,
  deletions,
  wrongClock,
  digests,
  watermarks,
  tombstones,
  merges,
  timestamps,
  leaseEpochs,
  selfRepair,
  storms,
  expiryVotes,
  succession,
  announcements,
  protocols,
  hungDisk,
  reverseSyncs,
  readiness,
  copies,
  repairCost,
  downloadCost,
  ...RUNTIME_CHECKERS,
  linkStatus,
  memberStatus,
  gossipWaits,
  recovery,
  repairWaits,
  inquiryWaits,
  syncCost,
  gossipLog,
  clockStatus,
];
