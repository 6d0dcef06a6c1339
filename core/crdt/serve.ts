// The sending side of anti-entropy: builds the delta for a sync request. Records are sent by origin
// in sequence order. If not all fit, urgent records go first, except to a new node, which serves
// nothing until it has everything.
// Invariant: a delta is complete only if it and its predecessors hold all that the requester lacks
// at the instant of `state`. Serving changes no state.

import { assert } from '../lib/assert.ts';
import { LIMITS } from '../lib/limits.ts';
import { compareText, estimateSize } from './canonical.ts';
import { resumeFrom, takeCheckpoint } from './checkpoint.ts';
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
import { lostTombstone, scrubbed } from './manifest.ts';
import { type Dot, keyText, nodeOf, type Origin, type StoredRecord } from './record.ts';
import {
  compareDay,
  hasComparableDigest,
  hasComparableSketch,
  type ReplicaState,
  storedVector,
  vectorOf,
} from './replica.ts';
import type { Schema } from './schema.ts';
import { currentSketch } from './scrub.ts';
import { fold } from './sketch.ts';
import {
  covers,
  coversAll,
  EMPTY_VECTOR,
  entriesAhead,
  joinVectors,
  type VersionVector,
} from './version-vector.ts';
import type { Range, View } from './view.ts';

export interface DeltaLimits {
  readonly records: number;
  /** Approximate size before compression. The first record always fits. */
  readonly bytes: number;
}

/**
 * How many records with the same dot may overflow a full delta. A cursor consists of dots, so a
 * delta must not end between two such records. Only a node that was cloned while it ran
 * reuses a dot.
 */
const MAX_OF_ONE_DOT = 16;

/** The rows that were read for one origin. */
interface Stream {
  readonly origin: Origin;
  /** The highest sequence number that we hold. */
  readonly last: number;
  /** The requester has, or was sent, everything up to this number. */
  readonly from: number;
  /** All urgent records up to this number were sent. */
  readonly urgentFrom: number;
  readonly rows: readonly StoredRecord[];
  /** The rows after `urgentFrom`; the same as `rows` if none were sent ahead yet. */
  readonly urgentRows: readonly StoredRecord[];
  /** No rows exist after `rows`. */
  readonly isComplete: boolean;
}

/** Builds the delta that answers a sync request. Its digest starts no earlier than `firstDay`. */
export function serve(
  state: ReplicaState,
  view: View,
  request: SyncRequest,
  limits: DeltaLimits,
  firstDay = 0,
): Delta {
  assert(
    limits.records >= 1 && limits.records <= MAX_DELTA_RECORDS,
    "a delta's record limit must be from 1 to MAX_DELTA_RECORDS",
  );
  const since = resumeFrom(state, request.cursor);
  const { streams, areAll } = readStreams(state, view, request, since, limits.records);
  const batch = new Batch(limits);
  const isComplete =
    areAll &&
    streams.every(({ isComplete: isDrained }) => isDrained) &&
    streams.every(({ rows, urgentFrom }) => {
      return rows.every((row) => isSentAhead(state.schema, row, urgentFrom) || batch.take(row));
    });
  const filled = isComplete
    ? { records: batch.records, next: endOf(state, request) }
    : fill(state, streams, limits);
  return {
    base: request.vector,
    chain: request.chain,
    since: since && request.cursor,
    known: lastKnown(state, request.origin),
    records: filled.records,
    gcWatermark: state.gcWatermark,
    next: filled.next && carryOver(state, filled.next, since),
    complete: isComplete ? { vector: vectorOf(state), digest: digestOf(state, firstDay) } : null,
    scan: request.scan && list(state, view, request.scan.after, limits),
    clockMs: state.clockMs,
    isEstablished: state.isEstablished,
    ...(isComplete && answerRepair(state, view, request, batch.records, limits)),
  };
}

/** What a repair adds to a complete delta. It has limits of its own, so that it always advances. */
function answerRepair(
  state: ReplicaState,
  view: View,
  { repair, vector }: SyncRequest,
  records: readonly StoredRecord[],
  limits: DeltaLimits,
): Pick<Delta, 'records' | 'repair'> | undefined {
  if (repair === undefined || repair.kind === 'prepare') return undefined;
  if (repair.kind === 'compare') {
    const sketch = hasComparableSketch(state) ? currentSketch(state) : undefined;
    return (
      sketch && { records, repair: { kind: 'sketch', cells: fold(sketch.cells, repair.width) } }
    );
  }
  const keys = repair.keys.slice(0, limits.records);
  const batch = new Batch(limits);
  const left = view.load(keys).findIndex((row, at) => {
    const record = row ?? lostTombstone(state, keyText(keys[at]!));
    // Versions beyond the requester's vector reach it in the ordinary way.
    return record !== undefined && covers(vector, record.dot) && !batch.take(record);
  });
  const count = left < 0 ? keys.length : left;
  return { records: [...batch.records, ...records], repair: { kind: 'fetched', count } };
}

/** The delta as a partial one. A transfer continues after it, even if it was the last. */
export function asPartial(state: ReplicaState, delta: Delta): Delta {
  const { since } = delta;
  const next = delta.next ?? (since && carryOver(state, pastEverything(state), since));
  return { ...delta, next, complete: null };
}

/** True if a node has seen only its own writes. */
export function isNewcomer(node: string, vector: VersionVector): boolean {
  for (const origin of vector.keys()) if (nodeOf(origin) !== node) return false;
  return true;
}

function readStreams(
  state: ReplicaState,
  view: View,
  request: SyncRequest,
  since: Cursor | null,
  records: number,
): { readonly streams: readonly Stream[]; readonly areAll: boolean } {
  const held = storedVector(state);
  const bulk = joinVectors(request.vector, since?.bulk ?? EMPTY_VECTOR);
  // The idle case needs no reads.
  if (coversAll(bulk, held)) return { streams: [], areAll: true };
  // Our own writes go first, because they are why peers call.
  const rank = (origin: Origin): number => (origin === state.origin ? 0 : 1);
  const starts: Omit<Stream, 'rows' | 'urgentRows' | 'isComplete'>[] = [];
  for (const [origin, last] of entriesAhead(held, bulk)) {
    const from = bulk.get(origin) ?? 0;
    starts.push({ origin, last, from, urgentFrom: Math.max(from, since?.urgent.get(origin) ?? 0) });
  }
  if (starts.length > 1) {
    starts.sort((a, b) => rank(a.origin) - rank(b.origin) || compareText(a.origin, b.origin));
  }
  const areAll = starts.splice(LIMITS.deltaOrigins).length === 0;
  const share = Math.ceil((2 * records) / Math.max(1, starts.length));
  // One extra row shows that more follow. The first delta's rows double as its lookahead.
  const isNew = isNewcomer(nodeOf(request.origin ?? ''), request.vector);
  const isFirst = since === null && !isNew;
  const limit = Math.max(LIMITS.rowsPerOrigin, isFirst ? share : Math.min(records + 1, share));
  const lookahead = isNew ? [] : starts.filter(({ from, urgentFrom }) => urgentFrom > from);
  const ranges: Range[] = [
    ...starts.map(({ origin, from }) => ({ origin, afterSeq: from })),
    ...lookahead.map(({ origin, urgentFrom: afterSeq }) => {
      return { origin, afterSeq, limit: LIMITS.urgentLookahead * limit };
    }),
  ];
  const found = view.ranges(ranges, limit).map((rows, i) => {
    return withLostTombstones(state, { limit, ...ranges[i]! }, rows);
  });
  const streams = starts.map((start, i) => {
    const rows = found[i]!;
    const at = lookahead.indexOf(start);
    const urgentRows = isNew ? [] : at < 0 ? rows : found[starts.length + at]!;
    return { ...start, rows, urgentRows, isComplete: rows.length < limit };
  });
  return { streams, areAll };
}

/**
 * Adds the tombstones of a range that only the manifest still has. Otherwise the requester's vector
 * would pass a deletion that it never received.
 */
function withLostTombstones(
  { schema, manifest }: ReplicaState,
  { origin, afterSeq, limit }: Required<Range>,
  rows: readonly StoredRecord[],
): readonly StoredRecord[] {
  const lost: StoredRecord[] = [];
  for (const [key, entry] of manifest) {
    if (entry.dot.origin !== origin || entry.dot.seq <= afterSeq || !schema.isTombstone(entry))
      continue;
    if (!rows.some((row) => row.id === entry.id && keyText(row) === key)) lost.push(entry);
  }
  if (lost.length === 0) return rows;
  return [...rows, ...lost].sort((a, b) => a.dot.seq - b.dot.seq).slice(0, limit);
}

/** Fills a partial delta: up to half with urgent records, and the rest in sequence order. */
function fill(
  state: ReplicaState,
  streams: readonly Stream[],
  limits: DeltaLimits,
): { readonly records: readonly StoredRecord[]; readonly next: Cursor } {
  const batch = new Batch(limits);
  const urgent = new Map<Origin, number>();
  const half = { records: limits.records / 2, bytes: limits.bytes / 2 };
  for (const { origin, urgentFrom, urgentRows } of streams) {
    urgent.set(origin, takeUrgent(state.schema, batch, urgentFrom, urgentRows, half));
  }
  const bulk = new Map<Origin, number>();
  for (const { origin, last, from, rows, isComplete } of streams) {
    const ahead = urgent.get(origin)!;
    const left = firstLeft(state.schema, batch, rows, ahead);
    const taken = left < 0 ? rows : rows.slice(0, left);
    // If no rows are left, skip to the end, or overwritten dots would hold the cursor back.
    bulk.set(origin, left < 0 && isComplete ? last : reachedBy(taken, from, left < 0));
  }
  const { boot, generation } = state;
  return { records: batch.records, next: { boot, generation, bulk, urgent } };
}

/** Adds rows to the batch. Returns the index of the first that does not fit, or -1. */
function firstLeft(
  schema: Schema,
  batch: Batch,
  rows: readonly StoredRecord[],
  ahead: number,
): number {
  return rows.findIndex((row, at) => {
    const isSame = row.dot.seq === rows[at - 1]?.dot.seq;
    return !isSentAhead(schema, row, ahead) && !batch.take(row, isSame);
  });
}

/** The sequence number that the rows reach. `isCut`: the next row may share the last dot. */
function reachedBy(rows: readonly StoredRecord[], from: number, isCut: boolean): number {
  const last = rows.at(-1)?.dot.seq ?? from;
  const before = isCut ? rows.findLast(({ dot }) => dot.seq < last) : undefined;
  return before?.dot.seq ?? last;
}

/** Takes urgent rows until the batch is half full. Returns the sequence number reached. */
function takeUrgent(
  schema: Schema,
  batch: Batch,
  from: number,
  rows: readonly StoredRecord[],
  half: DeltaLimits,
): number {
  let reached = from;
  for (const row of rows) {
    const isSame = row.dot.seq === reached;
    const isFull = batch.isBeyond(half) && !isSame;
    if (schema.isUrgent(row) && (isFull || !batch.take(row, isSame))) break;
    reached = row.dot.seq;
  }
  return reached;
}

/** The cursor after a complete delta, for a requester that has to finish a key scan first. */
function endOf(state: ReplicaState, request: SyncRequest): Cursor | null {
  if (request.scan === null && coversAll(request.vector, state.gcWatermark)) return null;
  return pastEverything(state);
}

function pastEverything(state: ReplicaState): Cursor {
  const all = storedVector(state);
  return { boot: state.boot, generation: state.generation, bulk: all, urgent: all };
}

/** Adds the positions of origins that this delta did not read, and the latest checkpoint. */
function carryOver(state: ReplicaState, next: Cursor, since: Cursor | null): Cursor {
  const bulk = joinVectors(since?.bulk ?? EMPTY_VECTOR, next.bulk);
  const urgent = joinVectors(since?.urgent ?? EMPTY_VECTOR, next.urgent);
  const checkpoint = takeCheckpoint(state, bulk) ?? since?.checkpoint;
  return { ...next, bulk, urgent: entriesAhead(urgent, bulk), checkpoint };
}

function isSentAhead(schema: Schema, row: StoredRecord, urgentFrom: number): boolean {
  return row.dot.seq <= urgentFrom && schema.isUrgent(row);
}

function lastKnown(state: ReplicaState, origin: Origin | null): Dot | null {
  const seq = origin === null ? undefined : vectorOf(state).get(origin);
  return origin === null || seq === undefined ? null : { origin, seq };
}

function list(state: ReplicaState, view: View, after: Position, limits: DeltaLimits): KeyScan {
  const rows = view.deletables(after, limits.records);
  const batch = new Batch(limits);
  const isEnd = rows.every((row) => batch.take(row)) && rows.length < limits.records;
  const { records } = batch;
  const last = records.at(-1)!;
  const through = isEnd ? null : { kind: last.kind, id: last.id };
  return scrubbed(state.manifest, { after, through, vector: vectorOf(state), records });
}

function digestOf(state: ReplicaState, firstDay: number): NonNullable<Delta['complete']>['digest'] {
  const day = Math.max(compareDay(state), firstDay);
  return { day, sum: hasComparableDigest(state) ? digestFrom(state.digest, day) : null };
}

/** Collects records up to a limit. The first one always fits. */
class Batch {
  readonly records: StoredRecord[] = [];
  readonly #limits: DeltaLimits;
  #bytes = 0;
  /** Consecutive records that were added beyond the limit. */
  #forced = 0;

  constructor(limits: DeltaLimits) {
    this.#limits = limits;
  }

  /** Returns false if the record does not fit. `mustFit`: it shares the previous record's dot. */
  take(record: StoredRecord, mustFit = false): boolean {
    const size = estimateSize(recordToJson(record));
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
