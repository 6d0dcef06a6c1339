// The manifest lists the deletable records that a node has stored, separately from their rows.
// Without it, a row that the database lost would look like a record whose tombstone was purged. An
// entry is the record reduced to `born` and `deleted`, so a tombstone's entry is a full copy.
// Invariant: an entry commits with its row, and only a purge or a proven deletion removes it.

import { compareText } from './canonical.ts';
import type { KeyScan, Position } from './delta.ts';
import { keyText, type RecordKey, type StoredRecord } from './record.ts';
import { MAX_ID_LENGTH, type Schema } from './schema.ts';
import { dotFromText, dotText, EMPTY_VECTOR } from './version-vector.ts';

export interface Entry extends StoredRecord {
  /** The loss of the row has been reported. Not persisted. */
  readonly isReported?: true;
}

/** Entries by `keyText`. */
export type Manifest = ReadonlyMap<string, Entry>;

export const EMPTY_MANIFEST: Manifest = new Map();

/** The manifest after records were stored and removed. Other kinds leave it unchanged. */
export function manifestAfter(
  { schema, manifest }: { readonly schema: Schema; readonly manifest: Manifest },
  put: readonly StoredRecord[],
  remove: readonly RecordKey[] = [],
): Manifest {
  const stored = put.filter(({ kind }) => schema.isDeletable(kind));
  if (stored.length + remove.length === 0) return manifest;
  const after = new Map(manifest);
  for (const record of stored) after.set(keyText(record), entryOf(record));
  for (const key of remove) after.delete(keyText(key));
  return after;
}

/**
 * The entries whose rows are missing, in key scan order. `rows` are all the rows after `after`, up
 * to and including `through` (null: the end).
 */
export function lostRows(
  manifest: Manifest,
  rows: readonly StoredRecord[],
  after: Position,
  through: Position,
): readonly Entry[] {
  const present = new Set(rows.map(keyText));
  return [...manifest.values()]
    .filter((entry) => {
      const isInRange = order(after, entry) < 0 && (through === null || order(entry, through) <= 0);
      return isInRange && !present.has(keyText(entry));
    })
    .sort(order);
}

/**
 * Checks one range of a key scan against the manifest, so that a lost row never looks deleted. The
 * range ends just before the first lost row, and the next range covers that key alone: with its
 * tombstone, or else with an empty vector, from which no version of Akamu infers a deletion.
 */
export function scrubbed(manifest: Manifest, scan: KeyScan): KeyScan {
  const { after, records } = scan;
  const [lost] = lostRows(manifest, records, after, scan.through);
  if (lost === undefined) return scan;
  const before = keyBefore(lost);
  const earlier = records.filter((row) => order(row, lost) < 0);
  if (order(after, before) < 0) return { ...scan, through: before, records: earlier };
  const through = { kind: lost.kind, id: lost.id };
  if ('deleted' in lost.fields) return { ...scan, through, records: [...earlier, lost] };
  return { after, through, vector: EMPTY_VECTOR, records: earlier };
}

/** The greatest key of the same kind below this one, or null. IDs consist of `!` to `~`. */
function keyBefore({ kind, id }: RecordKey): Position {
  const stem = id.slice(0, -1);
  if (id.endsWith('!')) return stem === '' ? null : { kind, id: stem };
  const lower = String.fromCharCode(id.charCodeAt(stem.length) - 1);
  return { kind, id: (stem + lower).padEnd(MAX_ID_LENGTH, '~') };
}

/** Key scan order: by kind, then ID. Null comes first. */
export function order(a: Position, b: Position): number {
  if (a === null || b === null) return Number(a !== null) - Number(b !== null);
  return compareText(a.kind, b.kind) || compareText(a.id, b.id);
}

/** The stored form of an entry. */
export function entryText({ dot, fields }: Entry): string {
  return JSON.stringify([dotText(dot), fields]);
}

/** Parses a stored entry; undefined if it is malformed. */
export function entryFromText(schema: Schema, key: string, text: string): Entry | undefined {
  const slash = key.indexOf('/');
  const kind = key.slice(0, slash);
  const id = key.slice(slash + 1);
  try {
    const [name, fields] = JSON.parse(text);
    const dot = dotFromText(name);
    const isValid = schema.isDeletable(kind) && schema.malformed(kind, id, fields) === undefined;
    return isValid ? dot && { kind, id, fields, dot } : undefined;
  } catch {
    return undefined;
  }
}

function entryOf({ kind, id, fields: { born, deleted }, dot }: StoredRecord): Entry {
  const fields = {
    ...(born !== undefined && { born }),
    ...(deleted !== undefined && { deleted }),
  };
  return { kind, id, fields, dot };
}

/** The tombstone of a key that has no row, if the manifest has one. */
export function lostTombstone(
  { schema, manifest }: { readonly schema: Schema; readonly manifest: Manifest },
  key: string,
): StoredRecord | undefined {
  const entry = manifest.get(key);
  return entry && schema.isTombstone(entry) ? entry : undefined;
}
