// An index of the most recently written or merged records, by dot. Peers nearly always lack only
// these, so most deltas are built without reading the database.
// Invariant: a range is returned exactly as the database would return it at this point of the
// effect log, or not at all.
// Never here: lookups by key (core/runtime/cache.ts), or what goes into a delta.

import { assert } from '../lib/assert.ts';
import { keyText, type Origin, type RecordKey, type StoredRecord } from './record.ts';
import { MAX_ORIGINS, type VersionVector } from './version-vector.ts';

interface Stream {
  /** `rows` has every record of this origin after this sequence number. */
  after: number;
  /** Sorted by sequence number. */
  readonly rows: StoredRecord[];
}

/** The share of the index that is evicted when it is full. */
const FORGOTTEN_SHARE = 1 / 32;

export class Recent {
  readonly #limit: number;
  readonly #before: VersionVector;
  readonly #streams = new Map<Origin, Stream>();
  /** All indexed records by key, oldest write first. */
  readonly #records = new Map<string, StoredRecord>();

  /** `before` has the highest sequence number of each origin that is already stored. */
  constructor(limit: number, before: VersionVector) {
    assert(limit >= 1, 'the index of recent records must have a limit of at least 1');
    this.#limit = limit;
    this.#before = before;
  }

  get size(): number {
    return this.#records.size;
  }

  /** The first `limit` records after a sequence number; undefined if the index may lack some. */
  rows(origin: Origin, afterSeq: number, limit: number): readonly StoredRecord[] | undefined {
    const stream = this.#streams.get(origin);
    if (stream === undefined) {
      const isUntouched = this.#streams.size < MAX_ORIGINS;
      return isUntouched && afterSeq >= this.#heldBefore(origin) ? [] : undefined;
    }
    if (afterSeq < stream.after) return undefined;
    const start = firstBeyond(stream.rows, afterSeq);
    return stream.rows.slice(start, start + limit);
  }

  /** Indexes a stored version in place of the previous one. */
  write(record: StoredRecord): void {
    this.remove(record);
    const { origin, seq } = record.dot;
    const stream = this.#streams.get(origin) ?? this.#open(origin);
    if (stream === undefined || seq <= stream.after) return;
    stream.rows.splice(firstBeyond(stream.rows, seq), 0, record);
    this.#records.set(keyText(record), record);
    if (this.#records.size > this.#limit) this.#forgetOldest();
    assert(this.#records.size <= this.#limit, 'the index must stay within its limit');
  }

  /** Notes a version from a bulk transfer. Its origin's index then starts after it. */
  pass(record: StoredRecord): void {
    this.remove(record);
    const { origin, seq } = record.dot;
    const stream = this.#streams.get(origin) ?? this.#open(origin);
    if (stream !== undefined && seq > stream.after) this.#forgetThrough(stream, seq);
  }

  remove(key: RecordKey): void {
    const text = keyText(key);
    const record = this.#records.get(text);
    if (record === undefined) return;
    this.#records.delete(text);
    const { rows } = this.#streams.get(record.dot.origin)!;
    const at = rows.indexOf(record, firstBeyond(rows, record.dot.seq - 1));
    assert(at >= 0, "a recent record must belong to its origin's stream");
    rows.splice(at, 1);
  }

  #open(origin: Origin): Stream | undefined {
    if (this.#streams.size >= MAX_ORIGINS) return undefined;
    const stream = { after: this.#heldBefore(origin), rows: [] };
    this.#streams.set(origin, stream);
    return stream;
  }

  #heldBefore(origin: Origin): number {
    return this.#before.get(origin) ?? 0;
  }

  /**
   * Evicts the oldest writes, and everything before them in their streams. It works in batches
   * because finding the first entry of a map and shifting an array both take linear time.
   */
  #forgetOldest(): void {
    const through = new Map<Origin, number>();
    let left = Math.ceil(this.#limit * FORGOTTEN_SHARE);
    for (const { dot } of this.#records.values()) {
      through.set(dot.origin, Math.max(dot.seq, through.get(dot.origin) ?? 0));
      if (--left === 0) break;
    }
    for (const [origin, seq] of through) this.#forgetThrough(this.#streams.get(origin)!, seq);
  }

  #forgetThrough(stream: Stream, seq: number): void {
    assert(seq > stream.after, 'the start of a stream must only move forward');
    stream.after = seq;
    for (const record of stream.rows.splice(0, firstBeyond(stream.rows, seq))) {
      const wasIndexed = this.#records.delete(keyText(record));
      assert(wasIndexed, 'a record in a stream must be indexed by its key');
    }
  }
}

/** The index of the first row after a sequence number, by binary search. */
function firstBeyond(rows: readonly StoredRecord[], seq: number): number {
  let low = 0;
  let high = rows.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (rows[middle]!.dot.seq <= seq) low = middle + 1;
    else high = middle;
  }
  return low;
}
