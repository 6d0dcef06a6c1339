// One page's worth of merging: takes a peer's records one by one and gathers what has to be stored;
// and what a listing shows to be deleted.
// A missing record counts as deleted only if its tombstone can have been purged unseen: the vector
// of the node that holds the record does not cover the floor of the node that lacks it. Otherwise
// a database has lost it, and it is copied back.
// Invariant: nothing of the replica changes until `outcome` is asked for.
// Never here: which pages count as seen (receive.ts).

import type { KeyScan } from './delta.ts';
import { isPastHorizon, type KeyedHash, type Step } from './digest.ts';
import { digestAfter } from './digest-state.ts';
import { manifestAfter } from './manifest.ts';
import { mergeRecord } from './merge.ts';
import { keyText, type Origin, type Record, type RecordKey } from './record.ts';
import { type ReplicaState, type ReplicaUpdate, vectorOf } from './replica.ts';
import {
  covers,
  coversAll,
  dotFromText,
  MAX_SEQ_JUMP,
  type VersionVector,
} from './version-vector.ts';
import type { View } from './view.ts';

export class DeltaMerge {
  readonly #state: ReplicaState;
  readonly #vector: VersionVector;
  readonly #before = new Map<string, Record | undefined>();
  readonly #after = new Map<string, Record>();
  #ahead: ReadonlyMap<Origin, number>;
  readonly #expiredMs: number;
  #seq: number;
  #isLate = false;

  /** Loads our versions of all these records, before anything is decided. */
  constructor(state: ReplicaState, view: View, records: readonly Record[], expiredMs: number) {
    this.#state = state;
    this.#expiredMs = expiredMs;
    this.#vector = vectorOf(state);
    this.#ahead = state.ahead;
    this.#seq = state.seq;
    const keys = new Map(records.map((record) => [keyText(record), record]));
    const ours = view.load([...keys.values()].map(({ kind, id }) => ({ kind, id })));
    [...keys.keys()].forEach((key, i) => {
      this.#before.set(key, ours[i]);
    });
  }

  /** Merges one version from a peer. `heldAt` is the peer's vector, if a listing supplies it. */
  take(theirs: Record, heldAt?: VersionVector): void {
    if (this.#hasExpired(theirs)) return;
    const key = keyText(theirs);
    const ours = this.#after.get(key) ?? this.#before.get(key) ?? this.#lostTombstone(key);
    if (
      ours === undefined &&
      this.#state.schema.isDeletable(theirs.kind) &&
      this.#wasDeleted(theirs, heldAt)
    )
      return;
    const { origin } = this.#state;
    const next = { origin, seq: this.#seq + 1 };
    const { outcome, record } = mergeRecord(this.#state.schema, ours, theirs, next);
    if (outcome === 'keep') return;
    // Under a number that cannot be, it would use up those of its origin.
    const isOwn =
      outcome === 'join' || record.dot.seq > this.#lastOf(record.dot.origin) + MAX_SEQ_JUMP;
    if (isOwn) this.#seq += 1;
    else this.#note(record);
    this.#after.set(key, isOwn ? { ...record, dot: next } : record);
  }

  /**
   * Those of our deletable records that a peer's listing of their range shows to be deleted: the peer
   * has seen them and lacks them. A record is seen if its birth is, whoever has changed it since.
   */
  deletedFrom(listing: KeyScan, ours: readonly Record[]): readonly RecordKey[] {
    const theirs = new Set(listing.records.map(keyText));
    return ours
      .filter((record) => {
        const isThere = theirs.has(keyText(record)) || this.#state.schema.isTombstone(record);
        return !isThere && wasSeen(listing.vector, record);
      })
      .map(({ kind, id }) => ({ kind, id }));
  }

  /** Whether a peer with this floor can have purged a tombstone that this node has not seen. */
  isBehind(floor: VersionVector): boolean {
    return !coversAll(this.#vector, floor);
  }

  /** Whether another version of a record is going to be stored. */
  changes(key: RecordKey): boolean {
    return this.#after.has(keyText(key));
  }

  /** The state with the records merged; its vector is as it was. */
  outcome(hash: KeyedHash): ReplicaUpdate {
    if (this.#after.size === 0) return { state: this.#state, put: [], remove: [] };
    const steps: Step[] = [...this.#after].map(([text, after]) => {
      return { before: this.#before.get(text), after };
    });
    const put = [...this.#after.values()];
    const state: ReplicaState = {
      ...this.#state,
      seq: this.#seq,
      ahead: this.#ahead,
      manifest: manifestAfter(this.#state, put),
      generation: this.#state.generation + (this.#isLate ? 1 : 0),
      ...digestAfter(this.#state, hash, steps),
    };
    return { state, put, remove: [] };
  }

  #lostTombstone(key: string): Record | undefined {
    const entry = this.#state.manifest.get(key);
    return entry && this.#state.schema.isTombstone(entry) ? entry : undefined;
  }

  /** Whether a deletable record that has no row here was deleted, rather than being new or lost. */
  #wasDeleted(theirs: Record, heldAt: VersionVector | undefined): boolean {
    const { manifest, gcWatermark } = this.#state;
    if (manifest.has(keyText(theirs)) || !wasSeen(this.#vector, theirs)) return false;
    // We may have taken our vector from a damaged peer, and never have had the record.
    if (this.#state.schema.isTombstone(theirs)) return covers(gcWatermark, theirs.dot);
    return heldAt === undefined || !coversAll(heldAt, gcWatermark);
  }

  /**
   * Whether a record was let go here. A horizon that wrong clocks have set must not keep out what is
   * new and alive by the right ones.
   */
  #hasExpired(theirs: Record): boolean {
    if (!isPastHorizon(this.#state.schema, this.#state.digest, theirs)) return false;
    if (covers(this.#vector, theirs.dot)) return true;
    // What never expires is past no horizon.
    return this.#state.schema.expiresMsOf(theirs)! < this.#expiredMs;
  }

  /**
   * A record came in under a foreign dot: either at the end of what is held of its origin, or late.
   */
  #note({ dot: { origin, seq } }: Record): void {
    if (seq <= this.#lastOf(origin)) this.#isLate = true;
    else this.#ahead = new Map(this.#ahead).set(origin, seq);
  }

  /** The greatest number that is held of an origin. */
  #lastOf(origin: Origin): number {
    return Math.max(this.#vector.get(origin) ?? 0, this.#ahead.get(origin) ?? 0);
  }
}

/** Removes live records that a listing showed to be deleted. `rows` are their rows, unless lost. */
export function removal(
  state: ReplicaState,
  hash: KeyedHash,
  keys: readonly RecordKey[],
  rows: readonly (Record | undefined)[],
): ReplicaUpdate {
  if (keys.length === 0) return { state, put: [], remove: [] };
  const live = keys.filter((key, at) => {
    const held = rows[at] ?? state.manifest.get(keyText(key));
    return held !== undefined && !state.schema.isTombstone(held);
  });
  const manifest = manifestAfter(state, [], live);
  const remove = rows.flatMap((row) => (row && !state.schema.isTombstone(row) ? [row] : []));
  const steps = remove.map((before) => ({ before, after: undefined }));
  return { state: { ...state, manifest, ...digestAfter(state, hash, steps) }, put: [], remove };
}

/** True when the vector has seen the record in some version. */
function wasSeen(vector: VersionVector, record: Record): boolean {
  const born = dotFromText(record.fields['born']);
  return covers(vector, record.dot) || (born !== undefined && covers(vector, born));
}
