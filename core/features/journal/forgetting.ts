// Decides what a journal forgets when an operator restores a backup to undo a thief's work.
// Invariant: a certificate that the database lacks stays revoked, and its key blocked, unless the
// operator selects it. It may be the thief's own, and could not be revoked again without its file.

import type { Schema } from '../../crdt/schema.ts';
import { reasonName } from '../../lib/revocation-reason.ts';
import { formatTime } from '../../lib/time.ts';
import { type JournalEntries, permanentPart, type Withdrawal } from '../../runtime/journal.ts';
import {
  findLostCertificates,
  type Issuers,
  type LostCertificate,
  lostPart,
} from './lost-certificates.ts';

/** Selects the lost certificates that have one of the serial numbers, and those of the period. */
export type LostSelection = {
  readonly serials?: readonly string[];
  readonly sinceMs?: number;
  /** Exclusive. */
  readonly untilMs?: number;
};

export interface Restored {
  readonly entries: JournalEntries;
  /** What a replay of the entries would put back in force. */
  readonly pending: readonly Withdrawal[];
  /** For the `revokedSerialOf` each entry. */
  readonly issuers: Issuers;
}

export interface Forgetting {
  /** The journal's entries afterwards. */
  readonly entries: JournalEntries;
  /** The pending withdrawals, with the times and reasons of lost certificates in their names. */
  readonly pending: readonly Withdrawal[];
  /** What is left of their entries. */
  readonly remainder: JournalEntries;
  /** The lost certificates that they concern, whether selected or not. */
  readonly lost: readonly LostCertificate[];
}

export function decideForgetting(
  schema: Schema,
  { entries: before, pending, issuers }: Restored,
  selection: LostSelection,
): Forgetting {
  const byEntry = findLostCertificates(before, issuers);
  const lostOf = ({ entry }: Withdrawal) => [...(byEntry.get(entry) ?? [])];
  const entries = new Map(before);
  const remainder: JournalEntries = new Map();
  for (const withdrawal of pending) {
    const key = withdrawal.entry;
    const entry = before.get(key)!;
    const isKept = lostOf(withdrawal).some((lost) => !isSelected(selection, lost));
    const part = isKept ? lostPart(entry, issuers) : permanentPart(schema, entry);
    entries.delete(key);
    if (part !== undefined) for (const each of [entries, remainder]) each.set(key, part);
  }
  return {
    entries,
    pending: pending.map((each) => withDetails(each, lostOf(each))),
    remainder,
    lost: [...new Set(pending.flatMap(lostOf))],
  };
}

export function isSelected(selection: LostSelection, lost: LostCertificate): boolean {
  return selection.serials?.includes(lost.serial) === true || isInPeriod(selection, lost);
}

export function hasPeriod({ sinceMs, untilMs }: LostSelection): boolean {
  return sinceMs !== undefined || untilMs !== undefined;
}

/** A thief's revocation must not take an operator's later report of key compromise with it. */
export function isInPeriod(selection: LostSelection, { revocations }: LostCertificate): boolean {
  const { sinceMs = 0, untilMs = Infinity } = selection;
  return hasPeriod(selection) && revocations.every(({ atMs }) => atMs >= sinceMs && atMs < untilMs);
}

function withDetails(withdrawal: Withdrawal, lost: readonly LostCertificate[]): Withdrawal {
  if (lost.length === 0) return withdrawal;
  const { id } = withdrawal;
  const certificates = lost.map(describe).join(', ');
  return {
    ...withdrawal,
    name: lost[0]!.serial === id ? certificates : `${id} of ${certificates}`,
  };
}

function describe({ serial, revocations }: LostCertificate): string {
  const details = revocations.map(
    ({ atMs, reason }) => `${formatTime(atMs)}, ${reasonName(reason)}`,
  );
  return `${serial} (${details.join('; ')})`;
}
