// Decides which notifications are due and which are over, from readings that the server takes.
// Invariant: a notification that was sent is due again only after its cause was seen to be over,
// or may have grown. The recorded times only increase, so a clock that was ahead leaves them in the
// future. They then still order the events, but no longer say what a notification covered.

import type { StoredRecord } from '../../crdt/record.ts';
import { LIMITS } from '../../lib/limits.ts';
import { done } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { NOTICE } from '../acme/records/kinds.ts';

/** The state of a finding. Null means that its cause is over. */
export type Reading = null | {
  /** For how long it has lasted. Only set if a restart could have caused it. */
  readonly lastedMs?: number;
  /** A notification from before this time does not cover it. */
  readonly staleBeforeMs?: number;
  /** When this reading was taken. */
  readonly atMs?: number;
  /** This process's last notification about it, if the record has a later time. */
  readonly delivery?: Delivery;
};

export interface Delivery {
  /** The time of the reading that was sent. */
  readonly atMs: number;
  /** The time in its record, which is later if that was in the future already. */
  readonly recordedMs: number;
}

/** When a notification was last sent and when its cause was last seen resolved, in Unix ms. */
export interface History {
  readonly sentMs: number;
  readonly overMs: number;
}

export interface DueCommand {
  /** The channel, such as `mail`. Each has its own record of sent notifications. */
  readonly way: string;
  /** By notification ID. */
  readonly readings: { readonly [id: string]: Reading };
  /** When notifications were sent that this node could not record yet, by record ID. */
  readonly unsaved: { readonly [id: string]: number };
}

/** A shorter outage may be a restart. */
const OUTAGE_MS = 5 * 60_000;

/** Writes nothing: the caller sends `due`, then records the outcome with `note-notices`. */
export function dueNotices(tx: Transaction, command: DueCommand) {
  const { way, readings } = command;
  tx.need(Object.keys(readings).map((id) => ({ kind: 'notice', id: `${way}/${id}` })));
  return done(decideNotices(command, (id) => tx.get('notice', id)));
}

/** A node without a database calls this directly, with no stored records. */
export function decideNotices(
  { way, readings, unsaved }: DueCommand,
  stored: (id: string) => Pick<StoredRecord, 'fields'> | undefined = () => undefined,
) {
  const due: { id: string; sentMs: number; overMs: number }[] = [];
  const over: string[] = [];
  for (const [id, reading] of Object.entries(readings)) {
    const notice = stored(`${way}/${id}`) ?? { fields: {} };
    const sentMs = Math.max(NOTICE.read(notice, 'told') ?? 0, unsaved[`${way}/${id}`] ?? 0);
    const overMs = NOTICE.read(notice, 'over') ?? 0;
    if (reading === null) {
      if (sentMs > overMs) over.push(id);
    } else if (isDue(reading, { sentMs, overMs })) due.push({ id, sentMs, overMs });
  }
  return { due, over };
}

/** How to record that a reading was sent. */
export function deliveryOf(atMs: number, { sentMs, overMs }: History): Delivery {
  return { atMs, recordedMs: Math.max(atMs, sentMs, overMs + 1) };
}

function isDue(reading: NonNullable<Reading>, { sentMs, overMs }: History): boolean {
  const { lastedMs = OUTAGE_MS, staleBeforeMs = 0 } = reading;
  return lastedMs >= OUTAGE_MS && (sentMs <= overMs || coveredMs(reading, sentMs) < staleBeforeMs);
}

/** The time up to which the last notification is known to have covered the cause. */
function coveredMs({ atMs = Infinity, delivery }: NonNullable<Reading>, sentMs: number): number {
  const untilMs = delivery?.recordedMs === sentMs ? delivery.atMs : sentMs;
  return untilMs > atMs + LIMITS.clockGapMs ? 0 : untilMs;
}
