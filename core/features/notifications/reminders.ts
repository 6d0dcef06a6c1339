// Decides whose certificates are due for a reminder. The server sends each, and then notes it on the
// certificate, which tells the other nodes. To find them, a process reads each certificate once, in
// the order of expiry, up to a watermark that starts at the current time.
// Invariant: every unexpired certificate below the watermark that needs a reminder is in `waiting`,
// even if it arrived after the watermark had passed. So the watermark never has to wait for one.

import { type Draft, keyOf } from '../../crdt/record.ts';
import { clientEvent, defineEvents } from '../../lib/event.ts';
import { ownValue } from '../../lib/json.ts';
import { clockDoubt } from '../../runtime/clock-guard.ts';
import { type Context, slot } from '../../runtime/context.ts';
import type { Commit } from '../../runtime/module.ts';
import { done, refusal } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { CERTIFICATE } from '../acme/records/kinds.ts';
import { certificateSpec } from '../acme/records/records.ts';
import { auditor } from '../audit/trail.ts';

export type Reminder = {
  readonly serial: string;
  readonly profile: string;
  readonly addresses: readonly string[];
  readonly notAfterMs: number;
};

export interface DueRemindersCommand {
  /** How long before a certificate's expiry its reminder is due, by profile. */
  readonly leadsMs: { readonly [profile: string]: number };
  readonly skewedPeers: readonly string[];
}

export interface NoteReminderCommand {
  readonly serial: string;
  /** The mail server's reply, if it has permanently rejected the recipient. */
  readonly rejection?: string | undefined;
}

const PAGE = 100;

type Mailed = { serial: string; to: string };
const reminderEvent = defineEvents({
  'reminder-sent': clientEvent<Mailed>('info', 'node: reminder sent'),
  'reminder-rejected': clientEvent<Mailed & { detail: string }>('warn', 'node: reminder rejected'),
});
const audit = auditor(reminderEvent);

const indexOf = slot((_: Context) => ({
  waiting: new Map<string, Reminder>(),
  /** The last certificate that was read. */
  watermark: { notAfterMs: 0, serial: '' },
  /** The latest expiry that a read has asked for. The watermark never passes it. */
  horizonMs: 0,
  /** Certificates that had expired by this time are left out. */
  checkedMs: Infinity,
}));

/** Writes nothing. While `hasMore` is set, nothing is due yet, and the caller repeats the command. */
export function dueReminders(tx: Transaction, { leadsMs, skewedPeers }: DueRemindersCommand) {
  const due: Reminder[] = [];
  if (clockDoubt(tx.node, skewedPeers) !== undefined) return done({ due, hasMore: false });
  const index = indexOf(tx.node);
  const { wallMs } = tx.now;
  // This is the first check, or the clock was ahead at the last one.
  if (wallMs < index.checkedMs) index.watermark = { notAfterMs: wallMs, serial: '' };
  index.checkedMs = wallMs;
  const untilMs = tx.startedMs + Math.max(0, ...Object.values(leadsMs));
  if (advance(tx, untilMs)) return done({ due, hasMore: true });
  for (const reminder of index.waiting.values()) {
    const leftMs = reminder.notAfterMs - Math.min(wallMs, tx.startedMs);
    if (reminder.notAfterMs <= wallMs) index.waiting.delete(reminder.serial);
    else if (leftMs <= (ownValue(leadsMs, reminder.profile) ?? 0)) due.push(reminder);
  }
  // A peer may have sent a reminder, or revoked the certificate.
  if (due.length > 0) tx.trySync('a reminder');
  return done({ due, hasMore: false });
}

/** Ends a reminder, once a mail server has accepted it or permanently rejected its recipient. */
export function noteReminder(tx: Transaction, { serial, rejection }: NoteReminderCommand) {
  const certificate = tx.get(CERTIFICATE.name, serial);
  if (certificate?.fields['made'] === undefined)
    return refusal('not_found', 'no such certificate', 'check the serial number');
  tx.put(CERTIFICATE, serial, { reminded: tx.now.wallMs });
  const to = addressesOf(certificate).join(',');
  if (rejection === undefined) audit(tx, { kind: 'reminder-sent', serial, to });
  else audit(tx, { kind: 'reminder-rejected', serial, to, detail: rejection });
  return done({ serial });
}

export function trackReminders(node: Context, { records }: Pick<Commit, 'records'>): void {
  const { waiting, horizonMs } = indexOf(node);
  for (const record of records) {
    if (record.kind !== CERTIFICATE.name) continue;
    const reminder = reminderFor(record);
    if (reminder && reminder.notAfterMs <= horizonMs) waiting.set(record.id, reminder);
    else waiting.delete(record.id);
  }
}

/** Moves the watermark by a page. Returns false if no further certificate expires by `untilMs`. */
function advance(tx: Transaction, untilMs: number): boolean {
  const index = indexOf(tx.node);
  // Before the load, so that a certificate that arrives during it is tracked.
  index.horizonMs = Math.max(index.horizonMs, untilMs);
  const { notAfterMs, serial } = index.watermark;
  const valid = { kind: CERTIFICATE.name, state: 'valid', byExpiry: true, limit: PAGE } as const;
  const selections = [
    { ...valid, expiresAfterMs: notAfterMs - 1, expiresBeforeMs: notAfterMs + 1, afterId: serial },
    { ...valid, expiresAfterMs: notAfterMs, expiresBeforeMs: untilMs + 1 },
  ];
  tx.need([], selections);
  const rows = selections.flatMap((selection) => tx.select(selection)).slice(0, PAGE);
  const last = rows.at(-1);
  if (last === undefined) return false;
  // A row is as old as its load: since then the certificate may have been revoked.
  const current = tx.records(rows.filter(reminderFor).map(keyOf));
  trackReminders(tx.node, { records: current.filter((record) => record !== undefined) });
  index.watermark = { notAfterMs: certificateSpec(last).notAfterMs, serial: last.id };
  return true;
}

function reminderFor(certificate: Draft): Reminder | undefined {
  const { status, reminded } = certificate.fields;
  if (status !== 'valid' || reminded !== undefined) return undefined;
  const { profile, notAfterMs } = certificateSpec(certificate);
  const addresses = addressesOf(certificate);
  if (profile === undefined || addresses.length === 0) return undefined;
  return { serial: certificate.id, profile, addresses, notAfterMs };
}

function addressesOf(certificate: Draft): readonly string[] {
  const { identifiers } = certificateSpec(certificate);
  return identifiers.filter(({ type }) => type === 'email').map(({ value }) => value);
}
