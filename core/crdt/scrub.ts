// The scrub rebuilds the digest from the database, because a journal's replay may discard it and a
// disk can lose rows. It runs after a start and after a divergence. It reads records in dot order,
// so it also finds kinds that this version does not know. For a repair, it builds a sketch too.
// Invariant: each record is counted once, whatever is written meanwhile, and records that share a
// dot are counted together.

import { assert } from '../lib/assert.ts';
import { LIMITS } from '../lib/limits.ts';
import { DAY_MS } from '../lib/time.ts';
import { type Digest, digestFrom, forgetDays, type KeyedHash } from './digest.ts';
import { type Scrub, scrubAfter } from './digest-state.ts';
import { manifestAfter } from './manifest.ts';
import type { Draft, RecordKey, StoredRecord } from './record.ts';
import { compareDay, type ReplicaState, type ReplicaUpdate, storedVector } from './replica.ts';
import { emptySketch, type Sketch } from './sketch.ts';
import { EMPTY_VECTOR, entriesAhead, joinVectors } from './version-vector.ts';
import type { Range, View } from './view.ts';

/** The most records counted for one dot. Only a cloned node reuses a dot. */
const MAX_OF_ONE_DOT = 10_000;

/** The local record of a loss that no peer can repair. It stays until an operator accepts the loss. */
export const LOST_ROWS: RecordKey = { kind: 'replica.lost', id: 'rows' };

/** A database that has writes but no sums may never have kept a digest. */
export function isDigestKnown(state: ReplicaState): boolean {
  return storedVector(state).size === 0 || (state.hasDigest && state.digest.sums.size > 0);
}

/** Starts a scrub, replacing any that is in progress. */
export function beginScrub(state: ReplicaState, withSketch = false): ReplicaState {
  const to = storedVector(state);
  const sketch = withSketch
    ? emptySketch({ ...state.digest, horizonDay: compareDay(state) })
    : null;
  const progress = to.size === 0 ? null : { from: EMPTY_VECTOR, to, sums: new Map(), sketch };
  return { ...state, hasDigest: isDigestKnown(state), scrub: progress };
}

/** The sketch, unless the expiry watermark has moved since it was begun. */
export function currentSketch(
  state: ReplicaState,
  sketch: Sketch | null = state.sketch,
): Sketch | undefined {
  return sketch?.scope.horizonDay === compareDay(state) ? sketch : undefined;
}

/** Starts a scrub that builds a sketch, unless one exists or is being built. */
export function prepareSketch(state: ReplicaState): ReplicaState {
  const sketch = currentSketch(state) ?? currentSketch(state, state.scrub?.sketch);
  return sketch === undefined ? beginScrub(state, true) : state;
}

/**
 * Scrubs about `limit` more records. The rows of `view` may be older than `state`, so `see` reports
 * whether each is still current. They must include all records that arrived late.
 */
export function scrub(
  state: ReplicaState,
  view: View,
  hash: KeyedHash,
  limit: number,
  see: (row: StoredRecord) => boolean = () => true,
): ReplicaUpdate {
  const { scrub: progress } = state;
  assert(progress !== null, 'a scrub must be started before it scans a batch');
  const open = [...entriesAhead(progress.to, progress.from)].slice(0, LIMITS.scrubOrigins);
  if (open.length === 0) return { state: counted(state, progress), put: [], remove: [] };
  const ranges = open.map(([origin]) => ({ origin, afterSeq: progress.from.get(origin) ?? 0 }));
  const pages = completeDots(view, ranges, Math.ceil(limit / open.length));
  const rows = open.flatMap(([, last], at) => {
    return pages[at]!.rows.filter((row) => row.dot.seq <= last && see(row));
  });
  const steps = rows.map((after) => ({ before: undefined, after }));
  const reached = open.map(([origin, last], at): [string, number] => {
    return [origin, Math.min(last, pages[at]!.through)];
  });
  const from = joinVectors(progress.from, new Map(reached));
  // A database written by an older version has no manifest yet.
  const manifest = manifestAfter(state, rows);
  return {
    state: { ...state, manifest, scrub: { ...scrubAfter(state, progress, hash, steps), from } },
    put: [],
    remove: [],
  };
}

/** Whether the scrub found records that differ from the previous digest. */
export function hasLost(before: ReplicaState, after: ReplicaState, fromDay = 0): boolean {
  const day = Math.max(fromDay, after.digest.horizonDay);
  return before.hasDigest && digestFrom(before.digest, day) !== digestFrom(after.digest, day);
}

export function lostRowsRecord(nowMs: number): Draft {
  return { ...LOST_ROWS, fields: { foundMs: Math.max(0, Math.floor(nowMs)) } };
}

/**
 * What a node without peers stores if its scrub found a loss. Expired records do not count: a single
 * node of an earlier release removes them without updating the digest.
 */
export function lossReport(
  before: ReplicaState,
  after: ReplicaState,
  nowMs: number,
): Draft | undefined {
  return hasLost(before, after, Math.floor(nowMs / DAY_MS)) ? lostRowsRecord(nowMs) : undefined;
}

/** Ends the scrub, and makes its sums the digest. */
function counted(state: ReplicaState, { sums, sketch }: Scrub): ReplicaState {
  const { horizonDay } = state.digest;
  const digest: Digest = { sums: forgetDays({ sums, horizonDay }, horizonDay).sums, horizonDay };
  return { ...state, digest, hasDigest: true, sketch, scrub: null };
}

/** The first rows of a range, and the sequence number up to which they are complete. */
interface Rows {
  readonly rows: readonly StoredRecord[];
  readonly through: number;
}

/** About `max` rows of each range. Records that share a dot are never split between batches. */
function completeDots(view: View, ranges: readonly Range[], max: number): readonly Rows[] {
  const pages = view.ranges(ranges, max).map((rows): Rows | undefined => {
    if (rows.length < max) return { rows, through: Number.POSITIVE_INFINITY };
    const last = rows.at(-1)!.dot.seq;
    if (max >= MAX_OF_ONE_DOT) return { rows, through: last };
    const complete = rows.filter(({ dot }) => dot.seq < last);
    return complete.length === 0 ? undefined : { rows: complete, through: last - 1 };
  });
  if (pages.every((page) => page !== undefined)) return pages;
  return completeDots(view, ranges, Math.min(4 * max, MAX_OF_ONE_DOT));
}
