// One step of the recall job, for a page of certificates: finishes recalls that were ended, notes
// replacements, and revokes the certificates that are due.
// Invariant: a certificate is revoked only if its own record says so in this transaction, and
// the clock can be trusted.

import type { Draft } from '../../crdt/record.ts';
import { clockRefusal } from '../../runtime/clock-guard.ts';
import { done } from '../../runtime/result.ts';
import type { Transaction } from '../acme/app.ts';
import { activeRecall, recallOf, revocationDueMs } from '../acme/records/recall.ts';
import { issuedCertificate } from '../acme/records/records.ts';
import { changeRecall, RECALL_PAGE } from './recall.ts';
import { hasNamedSuccessor, isValid } from './replacement.ts';
import { revokeStored } from './revoke.ts';

export interface AdvanceCommand {
  readonly serials: readonly string[];
  /** The serial numbers that `findReplaced` found to be replaced. */
  readonly replaced: readonly string[];
  /** For the clock guard. */
  readonly skewedPeers: readonly string[];
  /** Lets tests and the simulator reach a deadline this much sooner. */
  readonly aheadMs: number;
}

/** A revocation may have to load records, and each load restarts the handler. */
const REVOKED_AT_ONCE = 10;

/** Returns the serial numbers that need another call. */
export function advanceRecalls(tx: Transaction, command: AdvanceCommand) {
  const { serials, replaced, skewedPeers, aheadMs } = command;
  // Noting a replacement waits too, because its time starts the grace period.
  const refused = clockRefusal(tx.node, skewedPeers);
  if (refused) return refused;
  const page = serials.slice(0, RECALL_PAGE);
  tx.need(page.map((id) => ({ kind: 'certificate', id })));
  const recalled = page
    .flatMap((serial) => issuedCertificate(tx, serial) ?? [])
    .filter((one) => recallOf(one) !== undefined && isValid(one, tx.now.wallMs));
  const active = recalled.filter((one) => activeRecall(tx, one) !== undefined);
  const ended = recalled.filter((one) => !active.includes(one));
  finishEnded(tx, ended);
  const renewed = active.filter((one) => hasNamedSuccessor(one) || replaced.includes(one.id));
  changeRecall(tx, { kind: 'note-replaced', serials: idsOf(renewed) });
  const due = active.filter((one) => revocationDueMs(one) <= tx.now.wallMs + aheadMs);
  for (const certificate of due.slice(0, REVOKED_AT_ONCE)) {
    const recall = recallOf(certificate)!;
    const revocation = { serial: certificate.id, reason: recall.reason, recall };
    revokeStored(tx, revocation, `recall ${recall.id}`);
  }
  return done({ remaining: [...idsOf(due.slice(REVOKED_AT_ONCE)), ...serials.slice(page.length)] });
}

/** The node that ended a recall may have stopped before it had updated every certificate. */
function finishEnded(tx: Transaction, certificates: readonly Draft[]): void {
  for (const [recall, group] of Map.groupBy(certificates, (one) => recallOf(one)!.id)) {
    changeRecall(tx, { kind: 'end-recall', recall, serials: idsOf(group) }, `recall ${recall}`);
  }
}

function idsOf(certificates: readonly Draft[]): readonly string[] {
  return certificates.map(({ id }) => id);
}
