// What a database has lost by going back: how it is found, stored and described, and when it is over.
// Invariant: it is stored in the database as a local record, so a backup of that database has it too.

import { NO_DIGEST, replicaFrom } from '../../../core/crdt/metadata.ts';
import { NO_EVENT, type RecordKey } from '../../../core/crdt/record.ts';
import { storedVector, vectorOf } from '../../../core/crdt/replica.ts';
import { LOST_ROWS, lostRowsRecord } from '../../../core/crdt/scrub.ts';
import {
  count,
  dictionary,
  flag,
  object,
  optional,
  string,
  time,
} from '../../../core/crdt/shape.ts';
import {
  coversAll,
  EMPTY_VECTOR,
  entriesAhead,
  isVectorJson,
  joinVectors,
  meetVectors,
  type VersionVector,
  vectorFromJson,
  vectorToJson,
} from '../../../core/crdt/version-vector.ts';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { serialKeys, showsRevocation } from '../../../core/features/acme/records/revoked-serial.ts';
import type { Counts } from '../../../core/features/journal/withdrawals.ts';
import { SCHEMA } from '../../../core/modules.ts';
import {
  completeUntilMs,
  condense,
  endsBefore,
  type Timeline,
} from '../../../core/runtime/journal-timeline.ts';
import { formatSecond } from '../../../io/printable.ts';
import { type Store, StoreError } from '../../../io/store/store.ts';
import type { AsideFile } from '../../node/journal/directory.ts';
import {
  hasReached,
  isLostRecord,
  type LostRecord,
  unboundedList,
} from '../../node/journal/lines.ts';
import type { Expected } from '../../node/journal/sources.ts';
import { readStamp } from '../../node/journal/stamped-store.ts';

/** Rows that a node without peers has lost. This is only in the database, so a restore ends it. */
const isLostRows = object({ foundMs: time, reapplied: optional(dictionary(count)) });

/** A node's database, or a backup. */
export interface Database extends Pick<Store, 'load'> {
  meta(): Promise<Iterable<readonly [string, string]>>;
}

export interface Loss {
  /** The period. It has no start if the database was empty, or older than the journal. */
  readonly fromMs?: number | undefined;
  readonly toMs?: number | undefined;
  /** The last write that was lost, by origin. */
  readonly writes: VersionVector;
  /** When those writes were made. The period starts later as peers supply the first of them. */
  readonly timeline?: Timeline;
  /** The node may have written to the older database, whose version vector then claims too much. */
  readonly isUnverifiable: boolean;
  readonly records: readonly LostRecord[];
  /** What replays have put back in force. */
  readonly reapplied: Counts;
  /** When single rows were found to be missing or changed. It is stored apart. */
  readonly rowsFoundMs?: number;
  /** An accepted loss stays stored, because an unwritable journal would report it again. */
  readonly isAccepted?: boolean;
  /** When an operator last accepted a loss on this node. */
  readonly acceptedMs?: number;
}

export const NO_LOSS: Loss = {
  writes: EMPTY_VECTOR,
  isUnverifiable: false,
  records: [],
  reapplied: {},
};

const LOSS: RecordKey = { kind: 'journal.loss', id: 'open' };
const isStoredLoss = object({
  fromMs: optional(time),
  toMs: optional(time),
  writes: isVectorJson,
  timeline: optional(
    unboundedList(
      object({ journal: string, boot: string, count, atMs: time, written: isVectorJson }),
    ),
  ),
  isUnverifiable: flag,
  records: unboundedList(isLostRecord),
  reapplied: dictionary(count),
  isAccepted: optional(flag),
  acceptedMs: optional(time),
});

/**
 * What a database lacks of a journal's history, together with what it is known to have lost earlier.
 * `wasInUse`: it went back under a running node.
 */
export async function findLoss(
  { written, stamp: last, timeline, lost }: Expected,
  database: Database,
  wasInUse = false,
): Promise<Loss | undefined> {
  const stored = await storedLoss(database);
  const earlier = await remainderOf(stored, database);
  const accepted = stored?.isAccepted ? stored : undefined;
  const { stamp, isMixed } = await readStamp(database);
  const hasGoneBack = wasInUse || isMixed || !hasReached(stamp, last);
  const vector = await vectorIn(database, storedVector);
  const known = joinVectors(vector, accepted?.writes ?? EMPTY_VECTOR);
  const writes = hasGoneBack ? entriesAhead(written, known) : EMPTY_VECTOR;
  const isUnverifiable = (wasInUse || isMixed) && writes.size === 0;
  const open = lost.filter(({ id }) => !accepted?.records.some((each) => each.id === id));
  const records = await stillLost(open, database);
  if (writes.size === 0 && !isUnverifiable && records.length === 0) return earlier;
  const isKnown = earlier && coversAll(earlier.writes, writes) && !isUnverifiable;
  const fromMs = earlier ? earlier.fromMs : stamp?.atMs;
  const toMs = isKnown ? earlier.toMs : wasInUse ? Date.now() : last?.atMs;
  // An older copy of the journal cannot tell what was lost after it.
  const isOutdated = stamp?.saved !== undefined && endsBefore(timeline, stamp.saved);
  const loss = {
    fromMs: fromMs !== undefined && toMs !== undefined && fromMs <= toMs ? fromMs : undefined,
    toMs,
    writes: joinVectors(writes, earlier?.writes ?? EMPTY_VECTOR),
    timeline: earlier?.timeline ?? condense(isOutdated ? [] : timeline),
    isUnverifiable: isUnverifiable || earlier?.isUnverifiable === true,
    records,
    reapplied: earlier?.reapplied ?? {},
  };
  return narrowed(loss, vector);
}

/** The loss that is stored, unless it was accepted, or peers, imports or expiry have made up for it. */
export async function readLoss(database: Database): Promise<Loss | undefined> {
  return remainderOf(await storedLoss(database), database);
}

async function remainderOf(
  stored: Loss | undefined,
  database: Database,
): Promise<Loss | undefined> {
  if (stored === undefined || stored.isAccepted) return undefined;
  const vector = await vectorIn(database);
  const writes = entriesAhead(stored.writes, vector);
  const records = await stillLost(stored.records, database);
  const isOver = writes.size === 0 && records.length === 0 && !stored.isUnverifiable;
  return isOver ? undefined : narrowed({ ...stored, writes, records }, vector);
}

/** Moves the start of the period past the writes that the database has. */
function narrowed(loss: Loss, vector: VersionVector): Loss {
  const { fromMs = 0, timeline = [], isUnverifiable } = loss;
  const untilMs = completeUntilMs(timeline, vector) ?? 0;
  return untilMs > fromMs && !isUnverifiable ? { ...loss, fromMs: untilMs } : loss;
}

/** The loss as it was found. */
export async function storedLoss(database: Database): Promise<Loss | undefined> {
  const stored: unknown = (await database.load([LOSS]))[0]?.fields;
  if (!isStoredLoss(stored)) return undefined;
  const { writes, timeline = [] } = stored;
  return {
    ...stored,
    writes: vectorFromJson(writes)!,
    timeline: timeline.map((each) => ({ ...each, written: vectorFromJson(each.written)! })),
  };
}

export function saveLoss(store: Pick<Store, 'commit'>, loss: Loss): Promise<void> {
  const { fromMs, toMs, writes, timeline = [], ...rest } = loss;
  const fields = {
    ...rest,
    ...(fromMs !== undefined && { fromMs }),
    ...(toMs !== undefined && { toMs }),
    writes: vectorToJson(writes),
    timeline: timeline.map((each) => ({ ...each, written: vectorToJson(each.written) })),
  };
  return store.commit({
    records: [{ ...LOSS, fields, dot: NO_EVENT }],
    forget: [],
    meta: new Map(),
  });
}

/** Stops expecting the writes of another history's journal, unless the node's own has them too. */
export async function excuseWrites(
  store: Store,
  foreign: VersionVector,
  own: VersionVector,
): Promise<void> {
  const loss = await readLoss(store);
  if (loss === undefined) return;
  const writes = joinVectors(entriesAhead(loss.writes, foreign), meetVectors(loss.writes, own));
  await saveLoss(store, { ...loss, writes });
}

/** Whether `other` has any of what `database` has lost. */
export async function hasLostData(
  loss: Loss,
  database: Database,
  other: Database,
): Promise<boolean> {
  const { fromMs = 0, toMs = 0, writes, records, isUnverifiable } = loss;
  if (loss.rowsFoundMs !== undefined && !(await other.load([LOST_ROWS]))[0]) return true;
  const { atMs = 0 } = (await readStamp(other)).stamp ?? {};
  if (isUnverifiable && atMs > fromMs && atMs <= toMs) return true;
  const extra = entriesAhead(await vectorIn(other), await vectorIn(database));
  if ([...extra.keys()].some((origin) => writes.has(origin))) return true;
  return (await stillLost(records, other)).length < records.length;
}

/** Such as "changes made between 2026-01-31 14:05:09 UTC and …". */
export function describeLoss({ fromMs, toMs, writes, isUnverifiable, rowsFoundMs }: Loss): string {
  if (toMs === undefined || (writes.size === 0 && !isUnverifiable))
    return rowsFoundMs === undefined ? 'some changes' : 'some rows';
  const end = formatSecond(toMs);
  return fromMs === undefined
    ? `changes made before ${end}`
    : `changes made between ${formatSecond(fromMs)} and ${end}`;
}

/** One line for the period, and one for each record that is known to be missing. */
export function lossLines(loss: Loss): readonly string[] {
  const hasPeriod = loss.writes.size > 0 || loss.isUnverifiable;
  const period = `${describeLoss(loss)}, such as new accounts, certificates and operators`;
  return [...(hasPeriod ? [period] : []), ...missingLines(loss)];
}

export function missingLines({ records, rowsFoundMs }: Loss): readonly string[] {
  const lines = records.map(({ text }) => text);
  if (rowsFoundMs === undefined) return lines;
  return [`rows that were deleted or changed before ${formatSecond(rowsFoundMs)}`, ...lines];
}

/** What may be lost with a journal that was missing, damaged or another CA's. */
export function asideLine({ file, reason, sinceMs }: AsideFile): string {
  if (reason === 'foreign')
    return `the data of this host's earlier CA, whose journal is kept as ${file}`;
  if (reason === 'damaged') return `any withdrawals in the damaged lines of ${file}`;
  return `any revocations and other withdrawals since ${sinceMs ? formatSecond(sinceMs) : 'the backup'}`;
}

export async function vectorIn(database: Database, of = vectorOf): Promise<VersionVector> {
  const replica = replicaFrom(SCHEMA, new Map(await database.meta()), '');
  return replica === undefined || 'broken' in replica ? EMPTY_VECTOR : of(replica);
}

/** For `catch`: the node reports a failed database itself. */
export function unlessStopped(error: unknown): undefined {
  if (error instanceof StoreError) return undefined;
  throw error;
}

async function stillLost(
  records: readonly LostRecord[],
  database: Database,
): Promise<LostRecord[]> {
  const lost: LostRecord[] = [];
  for (const record of records.filter(({ untilMs = Infinity }) => Date.now() <= untilMs)) {
    const isRevocation = record.kind === CERTIFICATE.name;
    const rows = await database.load(isRevocation ? serialKeys(record.id) : [record]);
    if (!rows.some(isRevocation ? showsRevocation : Boolean)) lost.push(record);
  }
  return lost;
}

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
