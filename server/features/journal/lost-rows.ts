// The record of rows that a node without peers has lost. The core's scrub or the row check stores it,
// and it is reported and accepted along with any other loss.
// Invariant: it is only in the database, so restoring an intact backup ends it.

import { NO_DIGEST } from '../../../core/crdt/metadata.ts';
import { NO_EVENT } from '../../../core/crdt/record.ts';
import { LOST_ROWS, lostRowsRecord } from '../../../core/crdt/scrub.ts';
import { count, dictionary, object, optional, time } from '../../../core/crdt/shape.ts';
import type { Counts } from '../../../core/features/journal/withdrawals.ts';
import type { Store } from '../../../io/store/store.ts';
import { type Database, type Loss, NO_LOSS } from './loss.ts';

const isLostRows = object({ foundMs: time, reapplied: optional(dictionary(count)) });

/** Adds the rows that the database has lost, if any, to what it has lost by going back. */
export async function withLostRows(
  loss: Loss | undefined,
  database: Database,
): Promise<Loss | undefined> {
  const rows: unknown = (await database.load([LOST_ROWS]))[0]?.fields;
  if (!isLostRows(rows)) return loss;
  const reapplied = { ...loss?.reapplied };
  for (const [noun, more] of Object.entries(rows.reapplied ?? {}))
    reapplied[noun] = (reapplied[noun] ?? 0) + more;
  return { ...NO_LOSS, ...loss, reapplied, rowsFoundMs: rows.foundMs };
}

export function saveLostRows(store: Store, reapplied: Counts): Promise<void> {
  const fields = { ...lostRowsRecord(Date.now()).fields, reapplied };
  const records = [{ ...LOST_ROWS, fields, dot: NO_EVENT }];
  return store.commit({ records, forget: [], meta: new Map() });
}

/** A write to a database that has gone back stores a newer digest, which would show that loss twice. */
export function discardDigest(store: Store): Promise<void> {
  return store.commit({ records: [], forget: [], meta: NO_DIGEST });
}

export function acceptLostRows(store: Store): Promise<void> {
  return store.commit({ records: [], forget: [LOST_ROWS], meta: new Map() });
}
