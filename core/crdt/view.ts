// The interface through which a replica reads its node's records. A cache miss aborts the caller,
// which runs again once the records have been loaded.
// Invariant: callers do all their reads before they change anything, so running again is safe.

import type { Position } from './delta.ts';
import type { Origin, RecordKey, StoredRecord } from './record.ts';

/** The records of one origin after a sequence number. */
export interface Range {
  readonly origin: Origin;
  readonly afterSeq: number;
  /** Overrides the row limit for this range. */
  readonly limit?: number;
}

export interface View {
  /** The records with these keys, in the same order. */
  load(keys: readonly RecordKey[]): readonly (StoredRecord | undefined)[];
  /**
   * The first `limit` records of each range, in sequence order. All ranges are read at the instant
   * of the replica state that is passed along with this view.
   */
  ranges(ranges: readonly Range[], limit: number): readonly (readonly StoredRecord[])[];
  /** The first `limit` deletable records after a position, by kind and then ID (code units). */
  deletables(after: Position, limit: number): readonly StoredRecord[];
}
