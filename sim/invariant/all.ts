// The default checkers, one per invariant. Only append to this list: its order decides which
// checker reports first.

import type { CheckerFactory } from '../check/checker.ts';
import { situations } from '../check/situations.ts';
import { answers } from '../features/acme/invariant/answers.ts';
import { availability } from '../features/acme/invariant/availability.ts';
import { barriers } from '../features/acme/invariant/barriers.ts';
import { control } from '../features/acme/invariant/control.ts';
import { grants } from '../features/acme/invariant/grants.ts';
import { manualIssuance } from '../features/acme/invariant/manual-issuance.ts';
import { monotonicitySeen } from '../features/acme/invariant/monotonicity-seen.ts';
import { nonceSingleUse } from '../features/acme/invariant/nonce-single-use.ts';
import { oneCertificate } from '../features/acme/invariant/one-certificate.ts';
import { readYourWrites } from '../features/acme/invariant/read-your-writes.ts';
import { refusals } from '../features/acme/invariant/refusals.ts';
import { reportedKeys } from '../features/acme/invariant/reported-keys.ts';
import { rules } from '../features/acme/invariant/rules.ts';
import { sessions } from '../features/acme/invariant/sessions.ts';
import { signerOutages } from '../features/acme/invariant/signer-outages.ts';
import { oldStates } from '../features/acme/invariant/stale-reads.ts';
import { takeovers } from '../features/acme/invariant/takeovers.ts';
import { lastWords } from '../features/acme/invariant/unreachable-creator.ts';
import { auditLog } from '../features/audit/audit-log.ts';
import { auditedActions } from '../features/audit/audited-actions.ts';
import { rollover } from '../features/ca/invariant.ts';
import { keyRotation } from '../features/cluster/key-rotation.ts';
import { logCompleteness } from '../features/issuance-log/invariant/completeness.ts';
import { logConsistency } from '../features/issuance-log/invariant/consistency.ts';
import { logContent } from '../features/issuance-log/invariant/content.ts';
import { logMajority } from '../features/issuance-log/invariant/majority.ts';
import { logVotes } from '../features/issuance-log/invariant/votes.ts';
import { notifications } from '../features/notifications/invariant.ts';
import { disabledOperators } from '../features/operators/invariant.ts';
import { crl } from '../features/revocation/invariant/crl.ts';
import { crlEntries } from '../features/revocation/invariant/crl-entries.ts';
import { recalls } from '../features/revocation/invariant/recalls.ts';
import { announcements } from './announcements.ts';
import { convergence } from './convergence.ts';
import { cutOffByClock } from './cut-off-by-clock.ts';
import { deletions } from './deletions.ts';
import { digests } from './digests.ts';
import { dots } from './dots.ts';
import { durability } from './durability.ts';
import { durableBeforeVisible } from './durable-before-visible.ts';
import { expiryVotes } from './expiry-votes.ts';
import { firstContact } from './first-contact.ts';
import { hungDisk } from './hung-disk.ts';
import { leaseEpochs } from './lease-epochs.ts';
import { leases } from './leases.ts';
import { liveness } from './liveness.ts';
import { members } from './members.ts';
import { merges } from './merges.ts';
import { monotonicityStored } from './monotonicity-stored.ts';
import { resurrection } from './resurrection.ts';
import { selfRepair } from './self-repair.ts';
import { storms } from './storms.ts';
import { succession } from './succession.ts';
import { timestamps } from './timestamps.ts';
import { tombstones } from './tombstones.ts';
import { twoDisks } from './two-disks.ts';
import { vector } from './vector.ts';
import { watermarks } from './watermarks.ts';
import { wrongClock } from './wrong-clock.ts';

export const CHECKERS: readonly CheckerFactory[] = [
  durability,
  monotonicityStored,
  monotonicitySeen,
  oneCertificate,
  nonceSingleUse,
  readYourWrites,
  durableBeforeVisible,
  dots,
  vector,
  resurrection,
  convergence,
  liveness,
  crl,
  answers,
  situations,
  control,
  leases,
  sessions,
  members,
  firstContact,
  refusals,
  lastWords,
  oldStates,
  logContent,
  logMajority,
  logConsistency,
  logCompleteness,
  disabledOperators,
  rules,
  auditLog,
  reportedKeys,
  auditedActions,
  deletions,
  crlEntries,
  keyRotation,
  wrongClock,
  cutOffByClock,
  rollover,
  signerOutages,
  recalls,
  notifications,
  digests,
  watermarks,
  tombstones,
  merges,
  timestamps,
  leaseEpochs,
  selfRepair,
  storms,
  logVotes,
  barriers,
  expiryVotes,
  succession,
  announcements,
  twoDisks,
  takeovers,
  grants,
  manualIssuance,
  availability,
  hungDisk,
];
