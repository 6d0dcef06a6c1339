// Decides which notifications are due and which are over, from readings that the server takes.
// Invariant: a notification that was sent is due again only after its cause was seen to be over.

import type { Record } from '../../crdt/record.ts';
import { DAY_MS } from '../../lib/time.ts';
import { done } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { NOTICE } from '../acme/records/kinds.ts';

export type Reading =
  /** Something that can be down, such as a member. `downMs` is null while it works. */
  | { readonly kind: 'outage'; readonly downMs: number | null }
  | { readonly kind: 'disk'; readonly freePart: number }
  | { readonly kind: 'fault'; readonly isPresent: boolean };

export interface DueCommand {
  /** The channel, such as `mail`. Each has its own record of sent notifications. */
  readonly way: string;
  /** By notification ID. */
  readonly readings: { readonly [id: string]: Reading };
  /** When notifications were sent that this node could not record yet, by record ID. */
  readonly unsaved: { readonly [id: string]: number };
}

/** The notification about expiring certificates. It never resolves; each run resumes the last. */
export const CERTIFICATES = 'certificates';
export const MAX_LEFT_MS = 14 * DAY_MS;
/** A shorter outage may be a restart. */
const OUTAGE_MS = 5 * 60_000;
/** The gap between the two keeps a disk near the threshold from flapping. */
const LOW_PART = 0.1;
const ENOUGH_PART = 0.12;
/** Clients renew in the last third of a lifetime; one that has not by the last sixth is broken. */
const LAST_PART = 6;
const CA_DAYS = [1, 7, 30, 90] as const;

/** Writes nothing: the caller sends `due`, then records the outcome with `note-notices`. */
export function dueNotices(tx: Transaction, { way, readings, unsaved }: DueCommand) {
  const ids = Object.keys(readings);
  tx.need([...ids, CERTIFICATES].map((id) => ({ kind: 'notice', id: `${way}/${id}` })));
  const historyOf = (id: string) => {
    const { toldMs, overMs } = readNoticeTimes(tx.get('notice', `${way}/${id}`) ?? { fields: {} });
    return { toldMs: Math.max(toldMs, unsaved[`${way}/${id}`] ?? 0), overMs };
  };
  const isSent = (id: string): boolean => historyOf(id).toldMs > historyOf(id).overMs;
  const due = ids.filter((id) => stateOf(readings[id]!) === 'failing' && !isSent(id));
  return done({
    due: due.map((id) => ({ id, overMs: historyOf(id).overMs })),
    over: ids.filter((id) => stateOf(readings[id]!) === 'healthy' && isSent(id)),
    certificatesSinceMs: historyOf(CERTIFICATES).toldMs,
  });
}

function stateOf(reading: Reading): 'failing' | 'healthy' | 'undecided' {
  switch (reading.kind) {
    case 'outage':
      if (reading.downMs === null) return 'healthy';
      return reading.downMs >= OUTAGE_MS ? 'failing' : 'undecided';
    case 'disk':
      if (reading.freePart > ENOUGH_PART) return 'healthy';
      return reading.freePart < LOW_PART ? 'failing' : 'undecided';
    case 'fault':
      return reading.isPresent ? 'failing' : 'healthy';
  }
}

/** Whether a certificate became overdue for renewal after `sinceMs`. */
export function isNewlyExpiring(
  { notBeforeMs, notAfterMs }: { readonly notBeforeMs: number; readonly notAfterMs: number },
  sinceMs: number,
  nowMs: number,
): boolean {
  const overdueMs = notAfterMs - Math.min(MAX_LEFT_MS, (notAfterMs - notBeforeMs) / LAST_PART);
  return overdueMs > sinceMs && overdueMs <= nowMs;
}

/** Which warning a CA certificate has reached, in days before it expires; 0 once it has expired. */
export function caWarningDays(leftMs: number, lifetimeMs: number): number | undefined {
  if (leftMs > lifetimeMs / 3) return undefined;
  return leftMs <= 0 ? 0 : CA_DAYS.find((days) => leftMs < days * DAY_MS);
}

/** When a notification was last sent and when its cause was last seen resolved, in Unix ms. */
function readNoticeTimes(notice: Pick<Record, 'fields'>): {
  readonly toldMs: number;
  readonly overMs: number;
} {
  return { toldMs: NOTICE.read(notice, 'told') ?? 0, overMs: NOTICE.read(notice, 'over') ?? 0 };
}
