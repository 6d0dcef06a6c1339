// The sender's half of anti-entropy: the page that answers an ask. Events are taken per origin in
// the order of their numbers; if not everything fits, what is urgent is sought ahead and goes
// first, but for a newcomer, who does nothing before it has all.
// Invariant: a page is complete only if at the instant of the state nothing that the asker lacks is
// left out of this page and the ones before it. Serving changes nothing.

import { assert } from '../lib/assert.ts';
import { compareText, sizeOf } from './canonical.ts';
import {
  type Cursor,
  type Delta,
  type KeyScan,
  MAX_DELTA_RECORDS,
  type Position,
  recordToJson,
  type SyncRequest,
} from './delta.ts';
import { digestFrom } from './digest.ts';
import { scrubbed } from './manifest.ts';
import { type Dot, keyText, type Origin, type Record } from './record.ts';
import { compareDay, type ReplicaState, storedVector, vectorOf } from './replica.ts';
import type { Schema } from './schema.ts';
import { beyond, coversAll, EMPTY_VECTOR, joinVectors } from './version-vector.ts';
import type { Range, View } from './view.ts';

export interface DeltaLimits {
  readonly records: number;
  /** About how many bytes before compression. One record fits always. */
  readonly bytes: number;
}

/** Rows read of one origin even when there are very many. */
const MIN_ROWS = 16;
/** So many times faster than all is what is urgent sought. */
const LOOKAHEAD = 4;

/** Origins looked at for one page. Of most processes that are gone little is left. */
const MAX_DELTA_ORIGINS = 1024;
/**
 * Records of one dot that a page takes however full it is: a cursor names dots, so what comes after
 * the end of a page must not have the dot of what came before. Only a node that lies, or one that
 * was copied while it ran, uses a dot twice.
 */
const MAX_OF_ONE_DOT = 16;

/** What is read of one origin, and from where. */
interface Stream {
  readonly origin: Origin;
  /** Its greatest number held. */
  readonly last: number;
  /** Everything up to here is known to the asker or was sent. */
  readonly from: number;
  /** Everything urgent up to here was sent. */
  readonly urgentFrom: number;
  readonly rows: readonly Record[];
  /** Rows beyond `urgentFrom`; the same rows when nothing urgent was sent ahead yet. */
  readonly urgentRows: readonly Record[];
  /** `rows` reach the end of what there is. */
  readonly isWhole: boolean;
}

/** The page that answers an ask. */
export function serve(
  state: ReplicaState,
  view: View,
  ask: SyncRequest,
  limits: DeltaLimits,
): Delta {
  assert(limits.records >= 1 && limits.records <= MAX_DELTA_RECORDS, 'a page holds some records');
  const since = usable(state, ask.cursor);
  const { streams, areAll } = readStreams(state, view, ask, since, limits.records);
  const basket = new Batch(limits);
  const isComplete =
    areAll &&
    streams.every(({ isWhole }) => isWhole) &&
    streams.every(({ rows, urgentFrom }) => {
      return rows.every((row) => isSentAhead(state.schema, row, urgentFrom) || basket.take(row));
    });
  const filled = isComplete
    ? { records: basket.records, next: endOf(state, ask) }
    : fill(state, streams, limits);
  return {
    base: ask.vector,
    chain: ask.chain,
    since,
    known: lastKnown(state, ask.origin),
    records: filled.records,
    gcWatermark: state.gcWatermark,
    next: filled.next && { ...filled.next, ...alreadySent(filled.next, since) },
    complete: isComplete ? { vector: vectorOf(state), digest: digestOf(state) } : null,
    scan: ask.scan && list(state, view, ask.scan.after, limits),
    clockMs: state.clockMs,
    isEstablished: state.isEstablished,
  };
}

/** True for who has seen nothing but its own events. */
export function isNewcomer({ vector, origin }: SyncRequest): boolean {
  return vector.size <= 1 && [...vector.keys()].every((seen) => seen === origin);
}

/** A cursor, unless a record may have come in below it since, or it is of another process. */
function usable(state: ReplicaState, cursor: Cursor | null): Cursor | null {
  if (cursor === null || cursor.boot !== state.boot) return null;
  return cursor.generation === state.generation ? cursor : null;
}

function readStreams(
  state: ReplicaState,
  view: View,
  ask: SyncRequest,
  since: Cursor | null,
  records: number,
): { readonly streams: readonly Stream[]; readonly areAll: boolean } {
  const held = storedVector(state);
  const bulk = joinVectors(ask.vector, since?.bulk ?? EMPTY_VECTOR);
  // The idle case: nothing is read, whatever is held.
  if (coversAll(bulk, held)) return { streams: [], areAll: true };
  // The own events first: they are why peers call.
  const rank = (origin: Origin): number => (origin === state.origin ? 0 : 1);
  const starts: Omit<Stream, 'rows' | 'urgentRows' | 'isWhole'>[] = [];
  for (const [origin, last] of beyond(held, bulk)) {
    const from = bulk.get(origin) ?? 0;
    starts.push({ origin, last, from, urgentFrom: Math.max(from, since?.urgent.get(origin) ?? 0) });
  }
  if (starts.length > 1) {
    starts.sort((a, b) => rank(a.origin) - rank(b.origin) || compareText(a.origin, b.origin));
  }
  const areAll = starts.splice(MAX_DELTA_ORIGINS).length === 0;
  const share = Math.ceil((2 * records) / Math.max(1, starts.length));
  // One more than fits the page shows that there is more. The first page looks ahead as it is.
  const isNew = isNewcomer(ask);
  const isFirst = since === null && !isNew;
  const limit = Math.max(MIN_ROWS, isFirst ? share : Math.min(records + 1, share));
  const lookahead = isNew ? [] : starts.filter(({ from, urgentFrom }) => urgentFrom > from);
  const ranges: Range[] = [
    ...starts.map(({ origin, from }) => ({ origin, afterSeq: from })),
    ...lookahead.map(({ origin, urgentFrom: afterSeq }) => {
      return { origin, afterSeq, limit: LOOKAHEAD * limit };
    }),
  ];
  const found = view.ranges(ranges, limit).map((rows, i) => {
    return withLostTombstones(state, { limit, ...ranges[i]! }, rows);
  });
  const streams = starts.map((start, i) => {
    const rows = found[i]!;
    const at = lookahead.indexOf(start);
    const urgentRows = isNew ? [] : at < 0 ? rows : found[starts.length + at]!;
    return { ...start, rows, urgentRows, isWhole: rows.length < limit };
  });
  return { streams, areAll };
}

/**
 * Adds the tombstones of a range that only the manifest still has. Otherwise the asker's vector
 * would pass a deletion that it never received.
 */
function withLostTombstones(
  { schema, manifest }: ReplicaState,
  { origin, afterSeq, limit }: Required<Range>,
  rows: readonly Record[],
): readonly Record[] {
  const lost: Record[] = [];
  for (const [key, entry] of manifest) {
    if (entry.dot.origin !== origin || entry.dot.seq <= afterSeq || !schema.isTombstone(entry))
      continue;
    if (!rows.some((row) => row.id === entry.id && keyText(row) === key)) lost.push(entry);
  }
  if (lost.length === 0) return rows;
  return [...rows, ...lost].sort((a, b) => a.dot.seq - b.dot.seq).slice(0, limit);
}

/** A page that is not the last: half of it for what is urgent ahead, the rest in order. */
function fill(
  state: ReplicaState,
  streams: readonly Stream[],
  limits: DeltaLimits,
): { readonly records: readonly Record[]; readonly next: Cursor } {
  const basket = new Batch(limits);
  const urgent = new Map<Origin, number>();
  const half = { records: limits.records / 2, bytes: limits.bytes / 2 };
  for (const { origin, urgentFrom, urgentRows } of streams) {
    urgent.set(origin, takeUrgent(state.schema, basket, urgentFrom, urgentRows, half));
  }
  const bulk = new Map<Origin, number>();
  for (const { origin, last, from, rows, isWhole } of streams) {
    const ahead = urgent.get(origin)!;
    const left = firstLeft(state.schema, basket, rows, ahead);
    const taken = left < 0 ? rows : rows.slice(0, left);
    // Where nothing is left the cursor goes to the end, or events without a record would keep it.
    bulk.set(origin, left < 0 && isWhole ? last : reachedBy(taken, from, left < 0));
  }
  const { boot, generation } = state;
  return { records: basket.records, next: { boot, generation, bulk, urgent } };
}

/** Where the first row stands that there is no room for; less than zero: all of them are taken. */
function firstLeft(schema: Schema, basket: Batch, rows: readonly Record[], ahead: number): number {
  return rows.findIndex((row, at) => {
    const isSame = row.dot.seq === rows[at - 1]?.dot.seq;
    return !isSentAhead(schema, row, ahead) && !basket.take(row, isSame);
  });
}

/** Up to which event rows reach. `isCut`: the next one may have the dot of the last. */
function reachedBy(rows: readonly Record[], from: number, isCut: boolean): number {
  const last = rows.at(-1)?.dot.seq ?? from;
  const before = isCut ? rows.findLast(({ dot }) => dot.seq < last) : undefined;
  return before?.dot.seq ?? last;
}

/** Takes what is urgent while less than half of the basket is full; up to where it got. */
function takeUrgent(
  schema: Schema,
  basket: Batch,
  from: number,
  rows: readonly Record[],
  half: DeltaLimits,
): number {
  let reached = from;
  for (const row of rows) {
    const isSame = row.dot.seq === reached;
    const isFull = basket.isBeyond(half) && !isSame;
    if (schema.isUrgent(row) && (isFull || !basket.take(row, isSame))) break;
    reached = row.dot.seq;
  }
  return reached;
}

/**
 * Where a complete page ends: wanted by an asker that must reconcile deletions before it can end.
 */
function endOf(state: ReplicaState, ask: SyncRequest): Cursor | null {
  if (ask.scan === null && coversAll(ask.vector, state.gcWatermark)) return null;
  const all = storedVector(state);
  return { boot: state.boot, generation: state.generation, bulk: all, urgent: all };
}

/** Cursors for origins that this page did not look at. */
function alreadySent(next: Cursor, since: Cursor | null): Pick<Cursor, 'bulk' | 'urgent'> {
  const bulk = joinVectors(since?.bulk ?? EMPTY_VECTOR, next.bulk);
  const urgent = joinVectors(since?.urgent ?? EMPTY_VECTOR, next.urgent);
  return { bulk, urgent: beyond(urgent, bulk) };
}

function isSentAhead(schema: Schema, row: Record, urgentFrom: number): boolean {
  return row.dot.seq <= urgentFrom && schema.isUrgent(row);
}

function lastKnown(state: ReplicaState, origin: Origin | null): Dot | null {
  const seq = origin === null ? undefined : vectorOf(state).get(origin);
  return origin === null || seq === undefined ? null : { origin, seq };
}

/** One page of the listing of everything deletable. */
function list(state: ReplicaState, view: View, after: Position, limits: DeltaLimits): KeyScan {
  const rows = view.deletables(after, limits.records);
  const basket = new Batch(limits);
  const isEnd = rows.every((row) => basket.take(row)) && rows.length < limits.records;
  const { records } = basket;
  const last = records.at(-1)!;
  const through = isEnd ? null : { kind: last.kind, id: last.id };
  return scrubbed(state.manifest, { after, through, vector: vectorOf(state), records });
}

function digestOf(state: ReplicaState): NonNullable<Delta['complete']>['digest'] {
  const day = compareDay(state);
  const isWhole = state.ahead.size === 0 && state.hasDigest;
  return { day, sum: isWhole ? digestFrom(state.digest, day) : null };
}

/** Records up to a limit; the first one always fits. */
class Batch {
  readonly records: Record[] = [];
  readonly #limits: DeltaLimits;
  #bytes = 0;
  /** Records in a row that there was no room for. */
  #forced = 0;

  constructor(limits: DeltaLimits) {
    this.#limits = limits;
  }

  /** False when there is no room. `mustFit`: it has the dot of the one before. */
  take(record: Record, mustFit = false): boolean {
    const size = sizeOf(recordToJson(record));
    const { records, bytes } = this.#limits;
    const isFull = this.records.length >= records || this.#bytes + size > bytes;
    this.#forced = isFull && mustFit ? this.#forced + 1 : 0;
    const mayOverflow = mustFit && this.#forced < MAX_OF_ONE_DOT;
    if (isFull && this.records.length > 0 && !mayOverflow) return false;
    this.records.push(record);
    this.#bytes += size;
    return true;
  }

  isBeyond(limits: DeltaLimits): boolean {
    return this.records.length >= limits.records || this.#bytes >= limits.bytes;
  }
}
