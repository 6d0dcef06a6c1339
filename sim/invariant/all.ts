// The default checkers, one per invariant. Only append to this list: its order decides which
// checker reports first.

import type { CheckerFactory } from '../check/checker.ts';
import { situations } from '../check/situations.ts';
import { announcements } from './announcements.ts';
import { answers } from './answers.ts';
import { auditLog } from './audit-log.ts';
import { auditedActions } from './audited-actions.ts';
import { availability } from './availability.ts';
import { barriers } from './barriers.ts';
import { control } from './control.ts';
import { convergence } from './convergence.ts';
import { crl } from './crl.ts';
import { crlEntries } from './crl-entries.ts';
import { cutOffByClock } from './cut-off-by-clock.ts';
import { deletions } from './deletions.ts';
import { digests } from './digests.ts';
import { disabledOperators } from './disabled-operators.ts';
import { dots } from './dots.ts';
import { durability } from './durability.ts';
import { durableBeforeVisible } from './durable-before-visible.ts';
import { expiryVotes } from './expiry-votes.ts';
import { firstContact } from './first-contact.ts';
import { grants } from './grants.ts';
import { hungDisk } from './hung-disk.ts';
import { keyRotation } from './key-rotation.ts';
import { lastWords } from './last-words.ts';
import { leaseEpochs } from './lease-epochs.ts';
import { leases } from './leases.ts';
import { liveness } from './liveness.ts';
import { logCompleteness } from './log-completeness.ts';
import { logConsistency } from './log-consistency.ts';
import { logContent } from './log-content.ts';
import { logMajority } from './log-majority.ts';
import { logVotes } from './log-votes.ts';
import { manualIssuance } from './manual-issuance.ts';
import { members } from './members.ts';
import { merges } from './merges.ts';
import { monotonicitySeen } from './monotonicity-seen.ts';
import { monotonicityStored } from './monotonicity-stored.ts';
import { nonceSingleUse } from './nonce-single-use.ts';
import { notifications } from './notifications.ts';
import { oldStates } from './old-states.ts';
import { oneCertificate } from './one-certificate.ts';
import { readYourWrites } from './read-your-writes.ts';
import { recalls } from './recalls.ts';
import { refusals } from './refusals.ts';
import { reportedKeys } from './reported-keys.ts';
import { resurrection } from './resurrection.ts';
import { rollover } from './rollover.ts';
import { rules } from './rules.ts';
import { selfRepair } from './self-repair.ts';
import { sessions } from './sessions.ts';
import { signerOutages } from './signer-outages.ts';
import { storms } from './storms.ts';
import { succession } from './succession.ts';
import { takeovers } from './takeovers.ts';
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
