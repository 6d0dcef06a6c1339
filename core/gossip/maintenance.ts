// What a node of a cluster does besides exchanges so that they can go on for ever: it counts what
// its database holds, settles what a vanished node left behind, and purges old tombstones.
// Invariant: each is a page of work that can be done twice without harm.
// Never here: when (core/gossip/gossip.ts), the mathematics (core/crdt).

import type { JobInput } from '../contract/input.ts';
import { LIMITS } from '../contract/limits.ts';
import type { Position } from '../crdt/delta.ts';
import { type Entry, lostRows } from '../crdt/manifest.ts';
import { adoptOrphans } from '../crdt/orphans.ts';
import { type Dot, keyText, type Record } from '../crdt/record.ts';
import { purge, type ReplicaUpdate } from '../crdt/replica.ts';
import { isTombstone } from '../crdt/schema.ts';
import { beginScrub, hasLost, scrub } from '../crdt/scrub.ts';
import type { Transaction } from '../runtime/transaction.ts';
import { type Exchanging, viewOf } from './session.ts';

/**
 * Counts one page of all records, and learns that they exist. Returns the chore for the next one.
 */
export function countPage(
  tx: Transaction,
  { hash }: Exchanging,
  chore: JobInput,
): JobInput | undefined {
  const read: Record[] = [];
  const see = (row: Record): boolean => {
    read.push(row);
    // What was written since the rows were asked for is warm.
    const now = tx.peek(row);
    return now === undefined || (now !== null && sameDot(now.dot, row.dot));
  };
  const outcome = scrub(tx.replica, viewOf(tx), hash, LIMITS.selectionPage, see);
  // Some record came in below where these rows end: they may lack it.
  const isLate = tx.instant.generation !== tx.replica.generation;
  const next = { ...chore, afterId: 'more' };
  if (isLate) return next;
  tx.advance(outcome);
  const isDone = outcome.state.scrub === null;
  tx.know(read, isDone);
  if (!isDone) return next;
  tx.mark('records were counted');
  if (!hasLost(tx.replica, outcome.state)) return undefined;
  tx.mark('a count found other records');
  const message = 'database records are missing or corrupted; repairing from peers';
  tx.log('error', 'gossip', message);
  return undefined;
}

function sameDot(a: Dot, b: Dot): boolean {
  return a.origin === b.origin && a.seq === b.seq;
}

/** Makes own events of records from these origins, for which no vector speaks. */
export function settleStuck(
  tx: Transaction,
  { hash }: Exchanging,
  origins: ReadonlySet<string>,
): void {
  const outcome = ofOneInstant(tx, () => {
    return adoptOrphans(tx.replica, viewOf(tx), hash, LIMITS.selectionPage, origins);
  });
  if (outcome === undefined) return;
  tx.advance(outcome);
  if (outcome.put.length > 0) tx.mark('records were settled');
}

/**
 * Purges one page of tombstones, and checks the same rows against the manifest. Returns the chore
 * for the next page.
 */
export function purgePage(tx: Transaction, ttlMs: number, chore: JobInput): JobInput | undefined {
  const after = positionOf(chore.afterId);
  const rows = viewOf(tx).deletables(after, LIMITS.selectionPage);
  const last = rows.length < LIMITS.selectionPage ? undefined : rows.at(-1);
  // The rows are as old as their load: skip entries that have changed since, and reread tombstones.
  const lost = lostRows(tx.instant.manifest, rows, after, last ?? null).filter((entry) => {
    return tx.replica.manifest.get(keyText(entry)) === entry;
  });
  const tombstones = tx.records(rows.filter(isTombstone)).filter((row) => row !== undefined);
  const purged = purge(tx.replica, [...tombstones, ...lost], chore.nowMs, ttlMs);
  if (purged.remove.length > 0) tx.mark('tombstones were purged');
  const unreported = lost.filter((entry) => !isTombstone(entry) && !entry.isReported);
  const outcome = unreported.length === 0 ? purged : reportLost(tx, purged, unreported);
  if (outcome.remove.length > 0) tx.advance(outcome);
  return last && { ...chore, afterId: `${last.kind} ${last.id}` };
}

/**
 * Starts the repair of lost rows. Evicts any cached copies, which would hide the loss, and rebuilds
 * the digest, so that it differs from those of peers and triggers a full reconciliation.
 */
function reportLost(tx: Transaction, update: ReplicaUpdate, lost: readonly Entry[]): ReplicaUpdate {
  const manifest = new Map(update.state.manifest);
  for (const entry of lost) {
    manifest.set(keyText(entry), { ...entry, isReported: true });
    tx.log('error', 'gossip', 'a record is missing from the database', { record: keyText(entry) });
  }
  const state = tx.isSingleNode ? update.state : beginScrub(update.state);
  return { state: { ...state, manifest }, put: [], remove: [...update.remove, ...lost] };
}

/** Does it on rows that belong to the replica as it is now; undefined when it moves on too fast. */
function ofOneInstant(tx: Transaction, act: () => ReplicaUpdate): ReplicaUpdate | undefined {
  if (tx.instant !== tx.replica && !tx.forgetRows()) return undefined;
  return act();
}

function positionOf(text: string): Position {
  const [kind = '', id = ''] = text.split(' ');
  return text === '' ? null : { kind, id };
}
