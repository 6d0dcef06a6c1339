// The record cache: a bounded map in front of the database, which also caches that a record does
// not exist. It approximates LRU with two generations, which is cheaper than a linked list.
// Invariant: an entry written during a load is not evicted until that load returns, so a late
// result never replaces a newer version. Reads evict nothing, so the whole result of a load is
// readable, however small the cache is.

import { keyText, type RecordKey, type StoredRecord } from '../crdt/record.ts';
import { assert } from '../lib/assert.ts';
import { BloomFilter } from '../lib/bloom-filter.ts';

interface CacheEntry {
  /** null: known to be absent. */
  readonly record: StoredRecord | null;
  /** The number of the first load issued after this entry was written. */
  readonly nextLoad: number;
}

export class Cache {
  readonly #limit: number;
  /** A Bloom filter of the stored keys, for the kinds in `#kinds`. */
  readonly #written: BloomFilter | undefined;
  readonly #kinds: ReadonlySet<string>;
  /** The filter has seen every stored key, so a key that it lacks does not exist. */
  #isComplete: boolean;
  #young = new Map<string, CacheEntry>();
  #old = new Map<string, CacheEntry>();
  /** Loads in flight, oldest first. */
  readonly #inFlight = new Set<number>();
  #nextLoad = 1;

  /**
   * `filterBits` sizes the Bloom filter of stored keys, which covers `kinds`. `isEmpty` means that
   * the database is empty, so the filter sees every key. Otherwise, fill it with `know`.
   */
  constructor(
    limit: number,
    filterBits?: number,
    isEmpty: boolean = true,
    kinds: readonly string[] = [],
  ) {
    assert(limit >= 2, 'the cache must have room for at least 2 records');
    this.#limit = limit;
    this.#kinds = new Set(kinds);
    this.#isComplete = isEmpty;
    this.#written = filterBits === undefined ? undefined : new BloomFilter(filterBits);
  }

  get size(): number {
    return this.#young.size + this.#old.size;
  }

  get loadsInFlight(): number {
    return this.#inFlight.size;
  }

  /** Like `get`, but it does not count as a use. */
  peek(key: RecordKey): StoredRecord | null | undefined {
    const text = keyText(key);
    const entry = this.#young.get(text) ?? this.#old.get(text);
    if (entry !== undefined) return entry.record;
    return this.#isAbsent(key, text) ? null : undefined;
  }

  /** The record; null if it is known to be absent, and undefined on a cache miss. */
  get(key: RecordKey): StoredRecord | null | undefined {
    const text = keyText(key);
    const young = this.#young.get(text);
    if (young !== undefined) return young.record;
    const old = this.#old.get(text);
    if (old === undefined) return this.#isAbsent(key, text) ? null : undefined;
    this.#old.delete(text);
    this.#young.set(text, old);
    return old.record;
  }

  /** Caches a version that this node has just stored. */
  write(record: StoredRecord): void {
    const text = keyText(record);
    this.know(record);
    this.#old.delete(text);
    this.#young.set(text, { record, nextLoad: this.#nextLoad });
    this.#trim();
  }

  /** Adds a stored key to the filter. */
  know(key: RecordKey): void {
    if (this.#kinds.has(key.kind)) this.#written?.add(keyText(key));
  }

  /** Notes that all keys that existed at startup have been passed to `know`. */
  knowAll(): void {
    this.#isComplete = true;
  }

  /** Notes a version from a bulk transfer. It is cached only to keep a stale one out. */
  pass(record: StoredRecord): void {
    const text = keyText(record);
    const isWarm = this.#young.has(text) || this.#old.has(text);
    if (isWarm || this.#inFlight.size > 0) this.write(record);
    else this.know(record);
  }

  remove(key: RecordKey): void {
    const text = keyText(key);
    this.#old.delete(text);
    this.#young.set(text, { record: null, nextLoad: this.#nextLoad });
    this.#trim();
  }

  /** Registers a load, and returns the number for its effect. */
  beginLoad(): number {
    const load = this.#nextLoad++;
    this.#inFlight.add(load);
    return load;
  }

  /** Caches a loaded record in the young generation. An existing entry is newer, and is kept. */
  fill(key: RecordKey, record: StoredRecord | undefined): void {
    const text = keyText(key);
    if (this.#young.has(text)) return;
    const old = this.#old.get(text);
    this.#old.delete(text);
    this.#young.set(text, old ?? { record: record ?? null, nextLoad: 0 });
  }

  endLoad(load: number): void {
    assert(this.#inFlight.has(load), 'a load must be in flight when it ends');
    this.#trim();
    this.#inFlight.delete(load);
  }

  #isAbsent({ kind }: RecordKey, text: string): boolean {
    if (this.#written === undefined || !this.#isComplete || !this.#kinds.has(kind)) return false;
    return !this.#written.mayHold(text);
  }

  /**
   * Drops the old generation when the young one is full, except for entries that a load in flight
   * could still contradict.
   */
  #trim(): void {
    if (this.#young.size <= this.#limit / 2) return;
    const [oldest = this.#nextLoad] = this.#inFlight;
    const dropped = this.#old;
    this.#old = this.#young;
    this.#young = new Map();
    for (const [text, entry] of dropped) {
      assert(!this.#old.has(text), 'a key must be in only one generation of the cache');
      if (entry.nextLoad > oldest) this.#young.set(text, entry);
    }
    assert(
      this.#young.size === 0 || this.#inFlight.size > 0,
      'the cache must pin entries only while a load is in flight',
    );
  }
}
