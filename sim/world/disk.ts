// One node's durable state: records, indexed as in a database, and metadata. Commits arrive here
// whole, and only once they are durable.
// Invariant: only `apply` changes a disk. Records are shared, never copied or mutated. Timing and
// failures are simulated in storage.ts, and the disk does not interpret records.

import { matchesSelection, type RangeQuery, type Selection } from '../../core/crdt/columns.ts';
import type { KeyedHash } from '../../core/crdt/digest.ts';
import { changedMetadata, replicaFrom } from '../../core/crdt/metadata.ts';
import { isLocal, keyText, type RecordKey, type StoredRecord } from '../../core/crdt/record.ts';
import { nextDot, reincarnate, write } from '../../core/crdt/replica.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import { dotText } from '../../core/crdt/version-vector.ts';
import { nextIncarnation } from '../../core/gossip/sync/incarnation.ts';
import type { Load, Loaded } from '../../core/runtime/contract.ts';
import { DotIndex } from './dot-index.ts';
import type { Changes, DiskView } from './observation.ts';

/** Replica metadata: whether it has served and, by origin, its vector and its last write beyond that. */
export const ESTABLISHED = 'replica/established';
export const SEEN = 'replica/seen/';
export const AHEAD = 'replica/ahead/';
/** A new node's unfinished downloads, by source. */
export const CURSOR = 'cursor/';
/** The day of its expiry watermark. */
export const HORIZON = 'replica/horizon';

/** An immutable copy of a disk: a backup. */
export interface DiskImage {
  readonly schema: Schema;
  readonly rows: ReadonlyMap<string, StoredRecord>;
  readonly metadata: ReadonlyMap<string, string>;
}

/** A record, and the index entries it has. */
interface Row {
  readonly record: StoredRecord;
  readonly entries: readonly string[];
}

type Indexed = 'owner' | 'name' | 'state';
const INDEXED: readonly Indexed[] = ['owner', 'name', 'state'];

export class Disk implements DiskView {
  readonly #rows = new Map<string, Row>();
  readonly #metadata = new Map<string, string>();
  readonly #dots = new DotIndex();
  /** kind → column → value → keys. */
  readonly #index = new Map<string, Map<string, StoredRecord>>();
  readonly #schema: Schema;

  constructor(schema: Schema) {
    this.#schema = schema;
  }

  static of(image: DiskImage): Disk {
    const disk = new Disk(image.schema);
    for (const record of image.rows.values()) disk.#put(record);
    for (const [name, value] of image.metadata) disk.#metadata.set(name, value);
    return disk;
  }

  get size(): number {
    return this.#rows.size;
  }

  get metadata(): ReadonlyMap<string, string> {
    return this.#metadata;
  }

  get(kind: string, id: string): StoredRecord | undefined {
    return this.#rows.get(`${kind}/${id}`)?.record;
  }

  *records(): IterableIterator<StoredRecord> {
    for (const { record } of this.#rows.values()) if (!isLocal(record)) yield record;
  }

  /** Serves a load effect. */
  read({ keys, selections, ranges }: Load): Loaded {
    return {
      records: this.load(keys),
      selections: selections.map((selection) => this.select(selection)),
      ranges: ranges.map((range) => this.range(range)),
    };
  }

  load(keys: readonly RecordKey[]): readonly (StoredRecord | undefined)[] {
    return keys.map((key) => this.#rows.get(keyText(key))?.record);
  }

  select(selection: Selection): readonly StoredRecord[] {
    const { afterId, limit } = selection;
    const found: StoredRecord[] = [];
    for (const record of this.#candidates(selection)) {
      if (afterId !== undefined && record.id <= afterId) continue;
      if (
        record.kind === selection.kind &&
        matchesSelection(this.#schema.columnsOf(record), selection)
      )
        found.push(record);
    }
    return found
      .sort((a, b) => this.#schema.compareIn(selection, a, b) || byId(a, b))
      .slice(0, limit);
  }

  range({ origin, afterSeq, limit }: RangeQuery): readonly StoredRecord[] {
    return this.#dots.after(origin, afterSeq, limit);
  }

  /** Applies one transaction. */
  apply({ records, forget, metadata, local = [] }: Changes): void {
    for (const record of records) this.#put(record);
    for (const record of local) this.#put(record);
    for (const key of forget) this.#remove(keyText(key));
    for (const [name, value] of metadata) {
      if (value === null) this.#metadata.delete(name);
      else this.#metadata.set(name, value);
    }
  }

  image(): DiskImage {
    const rows = [...this.#rows].map(([key, { record }]) => [key, record] as const);
    return { schema: this.#schema, rows: new Map(rows), metadata: new Map(this.#metadata) };
  }

  /** The smallest index set that contains every possible match. */
  #candidates(selection: Selection): Iterable<StoredRecord> {
    let best: Map<string, StoredRecord> | undefined = this.#index.get(selection.kind);
    for (const column of INDEXED) {
      const value = selection[column];
      if (value === undefined) continue;
      const set = this.#index.get(indexKey(selection.kind, column, value));
      if (set === undefined) return [];
      if (best === undefined || set.size < best.size) best = set;
    }
    return best?.values() ?? [];
  }

  #put(record: StoredRecord): void {
    const key = keyText(record);
    const before = this.#rows.get(key);
    const entries = entriesOf(this.#schema, record);
    if (before !== undefined) {
      this.#dots.remove(before.record);
      for (const entry of before.entries) {
        if (!entries.includes(entry)) this.#unindex(key, entry);
      }
    }
    this.#rows.set(key, { record, entries });
    this.#dots.add(record);
    for (const entry of entries) {
      let set = this.#index.get(entry);
      if (set === undefined) this.#index.set(entry, (set = new Map()));
      set.set(key, record);
    }
  }

  #remove(key: string): void {
    const before = this.#rows.get(key);
    if (before === undefined) return;
    this.#dots.remove(before.record);
    for (const entry of before.entries) this.#unindex(key, entry);
    this.#rows.delete(key);
  }

  #unindex(key: string, entry: string): void {
    const set = this.#index.get(entry);
    set?.delete(key);
    if (set?.size === 0) this.#index.delete(entry);
  }
}

/** Kinds that clients never see. */
const INTERNAL: ReadonlySet<string> = new Set(['compromised-key', 'crl', 'node']);

/**
 * An image without one replicated record of kind `loses`. With `any`, `pick` also chooses the kind,
 * so that rare kinds are lost as often as common ones. The digest still includes the record.
 */
export function damaged(
  { schema, rows, metadata }: DiskImage,
  pick: number,
  loses: string,
): DiskImage {
  const replicated = [...rows.values()].filter((record) => !isLocal(record));
  const kinds = [...new Set(replicated.map(({ kind }) => kind))].sort();
  const chosen = loses === 'any' ? kinds[pick % kinds.length] : loses;
  const keys = replicated
    .filter(({ kind }) => (loses === 'internal' ? INTERNAL.has(kind) : kind === chosen))
    .map(keyText)
    .sort();
  const index = loses === 'any' ? Math.floor(pick / kinds.length) : pick;
  const lost = keys[index % keys.length];
  return {
    schema,
    rows: new Map([...rows].filter(([key]) => key !== lost)),
    metadata,
  };
}

/**
 * An image whose last write is a record that peers reject, as earlier releases could commit. It gets
 * an origin of its own, because a restored disk's next dot may be taken. `boot` must be unique.
 */
export function poisoned(image: DiskImage, hash: KeyedHash, boot: string): DiskImage {
  const replica = replicaFrom(image.schema, image.metadata, boot);
  if (replica === undefined || 'broken' in replica) return image;
  const writer = reincarnate(replica, nextIncarnation(replica));
  const id = `not an ID ${dotText(nextDot(writer))}`;
  const { state, put } = write(writer, hash, [
    { kind: 'lease', id, before: undefined, fields: {} },
  ]);
  const disk = Disk.of(image);
  disk.apply({ records: put, forget: [], metadata: changedMetadata(replica, state) });
  return disk.image();
}

/** Whether a disk's or a commit's metadata mentions records beyond the version vector. */
export function hasAheadKey(metadata: ReadonlyMap<string, unknown>): boolean {
  for (const name of metadata.keys()) if (name.startsWith(AHEAD)) return true;
  return false;
}

function entriesOf(schema: Schema, record: StoredRecord): readonly string[] {
  const columns = schema.columnsOf(record);
  const keys = [record.kind];
  for (const column of INDEXED) {
    const value = columns[column];
    if (value !== undefined) keys.push(indexKey(record.kind, column, value));
  }
  return keys;
}

/** Kinds contain no slash. */
function indexKey(kind: string, column: Indexed, value: string): string {
  return `${kind}/${column}/${value}`;
}

function byId(a: StoredRecord, b: StoredRecord): number {
  return a.id < b.id ? -1 : a.id > b.id ? 1 : 0;
}
