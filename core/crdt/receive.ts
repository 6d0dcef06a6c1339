// The receiver's half of anti-entropy: what to ask a peer, and what its page does to this replica.
// Invariant: records are merged whenever they come; the vector moves only by a complete page whose
// base this node covers and whose earlier pages it has all merged. While deletable records are
// being reconciled with one peer, those of others wait: an old one could slip in behind the
// listing.
// Never here: reading the wire (page.ts), storage, which peer to call.

import { DAY_MS } from '../lib/time.ts';
import { type Delta, type KeyScan, type Position, type SyncRequest, sameCursor } from './delta.ts';
import { DeltaMerge, removal } from './delta-merge.ts';
import { digestFrom, type KeyedHash } from './digest.ts';
import { lostRows, order } from './manifest.ts';
import type { Record, RecordKey } from './record.ts';
import {
  compareDay,
  dropPull,
  newScan,
  type Pull,
  type ReplicaState,
  type ReplicaUpdate,
  reconciler,
  vectorOf,
  waitTurn,
  withScan,
} from './replica.ts';
import {
  beyond,
  coversAll,
  EMPTY_VECTOR,
  joinVectors,
  MAX_SEQ_JUMP,
  meetVectors,
  plausible,
  sameVector,
  type VersionVector,
} from './version-vector.ts';
import type { View } from './view.ts';

/** What a page came to. */
export interface Receipt extends ReplicaUpdate {
  /**
   * `forgotten`: the peer has seen own events that this node does not know, so its database was
   * restored; nothing was merged, and it must take a new incarnation first. `waits`: deletable
   * records have to wait for the reconciliation with another peer; ask again when it is over.
   * `merged`: more is to come. `complete`: all that the peer had seen is covered now.
   */
  readonly result: 'forgotten' | 'waits' | 'merged' | 'complete';
  /** After a complete page between equal vectors: false when the contents differ nevertheless. */
  readonly agrees: boolean | undefined;
}

/**
 * Days that a peer may have let go of before they are old here. One that speaks of more is not
 * believed: from then on nothing that expires would ever be compared, with nobody.
 */
const DAYS_AHEAD = 8;
/** Own deletable records compared with one page of a listing, at most. */
const LISTING_ROWS = 10_000;

/** What to ask a peer next. */
export function syncRequest(state: ReplicaState, peer: string): SyncRequest {
  const pull = state.pulls.get(peer);
  const listing = pull?.scan;
  return {
    origin: state.origin,
    vector: pull?.everything ? EMPTY_VECTOR : vectorOf(state),
    cursor: pull?.cursor ?? null,
    chain: pull?.chain ?? '',
    scan: listing && !listing.done ? { after: listing.after } : null,
    clockMs: state.clockMs,
  };
}

/**
 * Merges a page that `readPage` let through. What expires before `expiredMs` is left out, if it was
 * let go here.
 */
export function receive(
  before: ReplicaState,
  view: View,
  hash: KeyedHash,
  peer: string,
  page: Delta,
  expiredMs: number,
): Receipt {
  if (lastOwn(before, page) > before.seq) {
    return { state: before, put: [], remove: [], result: 'forgotten', agrees: undefined };
  }
  const isAboutDeletions =
    !coversAll(vectorOf(before), page.gcWatermark) ||
    page.records.some(({ kind }) => before.schema.isDeletable(kind));
  const state = waitTurn(before, peer, isAboutDeletions);
  const listing = expectedListing(state, peer, page);
  const range = listing && rangeOf(state, view, listing);
  const incoming = [...page.records, ...(listing?.records ?? [])];
  const mustWait = (reconciler(state) ?? peer) !== peer;
  const taken = mustWait
    ? incoming.filter(({ kind }) => !before.schema.isDeletable(kind))
    : incoming;
  const merging = new DeltaMerge(state, view, taken, expiredMs);
  const goneBefore = state.pulls.get(peer)?.scan?.gone ?? [];
  const provesDeletions = listing && range && merging.isBehind(page.gcWatermark);
  const goneNow = provesDeletions ? merging.deletedFrom(listing, range.rows) : [];
  const gone = [...goneBefore, ...goneNow];
  const doomed = page.complete === null || gone.length === 0 ? [] : view.load(gone);
  const inListing = new Set(listing?.records);
  for (const record of taken) {
    merging.take(record, inListing.has(record) ? listing?.vector : undefined);
  }
  const merged = merging.outcome(hash);
  if (taken.length < incoming.length) return { ...merged, result: 'waits', agrees: undefined };
  const listed = range
    ? listedThrough(merged.state, peer, page, range.through, gone)
    : merged.state;
  const lastDay = Math.floor(expiredMs / DAY_MS) + DAYS_AHEAD;
  const followed = follow(listed, peer, page, lastDay);
  // What the peer has just sent it has not deleted, whatever its listing said.
  const isRemoved = (_: unknown, at: number): boolean => {
    return followed.mayRemove && !merging.changes(gone[at]!);
  };
  const ended = removal(followed.state, hash, gone.filter(isRemoved), doomed.filter(isRemoved));
  const isComplete = followed.result === 'complete';
  const agrees = isComplete ? agreement(ended.state, page.complete!) : undefined;
  return { ...ended, put: merged.put, result: followed.result, agrees };
}

/** What a page does to the fetch and to the vector. */
interface Progress {
  readonly state: ReplicaState;
  readonly result: 'merged' | 'complete';
  /** The fetch has ended, and what its listing showed to be deleted counts. */
  readonly mayRemove: boolean;
}

/** Moves the fetch, and the vector if the page allows it. */
function follow(state: ReplicaState, peer: string, page: Delta, lastDay: number): Progress {
  const stay = { state, result: 'merged', mayRemove: false } as const;
  const pull = state.pulls.get(peer);
  // A page that was not asked for may be complete by itself, but takes no part in the fetch.
  const isFetch = pull === undefined || pull.chain === page.chain;
  const vector = vectorOf(state);
  if (!coversAll(vector, page.base) || !continues(pull, page)) return stay;
  const listing = isFetch ? (pull?.scan ?? null) : null;
  if (listing !== null && !coversAll(page.gcWatermark, listing.shown)) {
    // The peer was restored meanwhile: what it had deleted it may hold again, and no event says so.
    return { ...follow(withScan(state, peer, null), peer, page, lastDay), mayRemove: false };
  }
  const listedFloor = listing?.done ? listing.gcWatermark : EMPTY_VECTOR;
  const misses = !coversAll(joinVectors(vector, listedFloor), page.gcWatermark);
  if (page.complete === null || misses || listing?.done === false) {
    return isFetch ? { ...stay, state: onward(state, peer, page, misses) } : stay;
  }
  const promoted = promote(state, page, page.complete, listedFloor, lastDay);
  const after = isFetch ? dropPull(promoted, peer) : promoted;
  return { state: after, result: 'complete', mayRemove: isFetch };
}

/** True for a page that begins where the one before ended, or at the vector. */
function continues(pull: Pull | undefined, page: Delta): boolean {
  if (page.since === null) return true;
  if (pull === undefined || pull.chain !== page.chain || pull.cursor === null) return false;
  return sameCursor(page.since, pull.cursor);
}

/** Takes over the vector of a peer, and the floor that the reconciliation with it made good for. */
function promote(
  state: ReplicaState,
  { isEstablished: isFromEstablished }: Delta,
  { vector: claimed, digest }: NonNullable<Delta['complete']>,
  listedFloor: VersionVector,
  lastDay: number,
): ReplicaState {
  const vector = plausible(claimed, state.seen);
  const seen = joinVectors(state.seen, vector, state.origin);
  // A peer that lies may name a floor that its vector does not reach.
  const gcWatermark = joinVectors(state.gcWatermark, meetVectors(listedFloor, vector));
  const ahead = state.ahead.size === 0 ? state.ahead : beyond(state.ahead, seen);
  const peerDay = digest.day > lastDay ? state.peerDay : Math.max(state.peerDay, digest.day);
  const isEstablished = state.isEstablished || isFromEstablished;
  const isSame =
    seen === state.seen &&
    gcWatermark === state.gcWatermark &&
    ahead === state.ahead &&
    peerDay === state.peerDay &&
    isEstablished === state.isEstablished;
  return isSame ? state : { ...state, seen, gcWatermark, ahead, peerDay, isEstablished };
}

/**
 * The fetch after a page that was not the last; reconciles deletions if the peer has purged some.
 */
function onward(state: ReplicaState, peer: string, page: Delta, misses: boolean): ReplicaState {
  const before = state.pulls.get(peer);
  const mayList = (reconciler(state) ?? peer) === peer;
  const mustList = misses && mayList && (before?.scan == null || before.scan.done);
  const restarts = page.since === null && (before === undefined || before.cursor !== null);
  const isNew = restarts || mustList || before === undefined;
  const pull: Pull = {
    cursor: page.next,
    chain: isNew ? `${state.boot}.${state.chains + 1}` : before.chain,
    everything: before?.everything ?? false,
    scan: mustList ? newScan(page.gcWatermark) : (before?.scan ?? null),
  };
  const pulls = new Map(state.pulls).set(peer, pull);
  return { ...state, pulls, chains: state.chains + 1 };
}

/** Whether the contents agree; undefined when they cannot be compared. */
function agreement(
  state: ReplicaState,
  { vector, digest }: NonNullable<Delta['complete']>,
): boolean | undefined {
  const isComparable =
    digest.sum !== null &&
    state.ahead.size === 0 &&
    state.hasDigest &&
    compareDay(state) === digest.day &&
    sameVector(vectorOf(state), vector);
  return isComparable ? digestFrom(state.digest, digest.day) === digest.sum : undefined;
}

/**
 * Goes on behind the last own event that a page speaks of, so that nobody who believes in it misses
 * the next ones; undefined when there cannot be so many.
 */
export function skipOwn(state: ReplicaState, page: Delta): ReplicaState | undefined {
  const seq = lastOwn(state, page);
  return seq > state.seq + MAX_SEQ_JUMP ? undefined : { ...state, seq };
}

/** The last event of this node that the page speaks of. */
function lastOwn({ origin }: ReplicaState, page: Delta): number {
  const { base, known, gcWatermark: floor, complete, scan: listing, records } = page;
  const vectors = [base, floor, complete?.vector, listing?.vector];
  let last = known?.origin === origin ? known.seq : 0;
  for (const vector of vectors) last = Math.max(last, vector?.get(origin) ?? 0);
  for (const { dot } of records) if (dot.origin === origin) last = Math.max(last, dot.seq);
  for (const { dot } of listing?.records ?? []) {
    if (dot.origin === origin) last = Math.max(last, dot.seq);
  }
  return last;
}

/** The listing of the page when it is the next one of the reconciliation under way. */
function expectedListing(state: ReplicaState, peer: string, page: Delta): KeyScan | null {
  const pull = state.pulls.get(peer);
  if (page.scan === null || pull?.scan == null || pull.scan.done) return null;
  const isNext = pull.chain === page.chain && order(pull.scan.after, page.scan.after) === 0;
  return isNext ? page.scan : null;
}

/**
 * Own records in the range of a listing, with manifest entries in place of lost rows, and up to
 * where they were all read; null: the end.
 */
function rangeOf(
  { manifest }: ReplicaState,
  view: View,
  listing: KeyScan,
): { readonly rows: readonly Record[]; readonly through: Position } {
  const rows = view.deletables(listing.after, LISTING_ROWS);
  const last = rows.length < LISTING_ROWS ? null : rows.at(-1)!;
  const isCut = last !== null && (listing.through === null || order(last, listing.through) < 0);
  const through = isCut ? { kind: last.kind, id: last.id } : listing.through;
  const inside = rows.filter((row) => through === null || order(row, through) <= 0);
  return { rows: [...inside, ...lostRows(manifest, inside, listing.after, through)], through };
}

/** The fetch after one page of the listing. */
function listedThrough(
  state: ReplicaState,
  peer: string,
  { gcWatermark: floor }: Delta,
  through: Position,
  gone: readonly RecordKey[],
): ReplicaState {
  const shown = joinVectors(state.pulls.get(peer)!.scan!.shown, floor);
  return withScan(state, peer, { after: through, done: through === null, gone, shown });
}
