// A record as one row of a table, the same for every database: its key, its dot, five columns to
// select by, and its fields as JSON text.

import type { Selection } from '../../core/crdt/columns.ts';
import type { RecordKey, StoredRecord } from '../../core/crdt/record.ts';
import { StoreError } from './store.ts';

export type Cell = string | number | null;

/** The columns of table `records`, in the order in which they are declared. */
export type Row = readonly [
  kind: string,
  id: string,
  origin: string,
  seq: number,
  owner: string | null,
  name: string | null,
  state: string | null,
  expiresMs: number | null,
  fields: string,
];

export const ROW_CELLS = 9;

/** The columns that are read back: the arguments of `rowToRecord`. */
export type FoundRow = [kind: string, id: string, origin: string, seq: number, fields: string];

/** The result of a query, with a row or undefined for each of its keys. */
export interface FoundRows {
  readonly rows: readonly (FoundRow | undefined)[];
  readonly selections: readonly (readonly FoundRow[])[];
  readonly ranges: readonly (readonly FoundRow[])[];
}

/** Maximum UTF-8 sizes of indexed values. MariaDB limits a key to 3072 bytes. */
export const KEY_LIMITS = {
  kindBytes: 64,
  idBytes: 512,
  originBytes: 256,
  metaBytes: 256,
} as const;

/**
 * Maximum UTF-8 size of a record's fields as JSON, larger than any record that the core accepts.
 * The row repeats some fields in its columns, and MariaDB accepts 16 MiB per packet.
 */
export const MAX_FIELDS_BYTES = 6_291_456;

/** The maximum page size, in records. */
export const MAX_PAGE_RECORDS = 10_000;

// PostgreSQL cannot store NUL in text, and a lone surrogate has no UTF-8 encoding.
const UNSTORABLE = /[\0\ud800-\udfff]/u;

export const TERM_CELLS = 3;

/** Converts a row back to a record. */
export function rowToRecord(
  kind: string,
  id: string,
  origin: string,
  seq: number,
  fields: string,
): StoredRecord {
  return { kind, id, fields: JSON.parse(fields) as StoredRecord['fields'], dot: { origin, seq } };
}

/** Storable text never contains a NUL, so two record keys never map to the same string. */
export function keyText({ kind, id }: RecordKey): string {
  return `${kind}\0${id}`;
}

/** Throws `refused` unless the key can be stored. */
export function requireKey({ kind, id }: RecordKey): void {
  requireText('kind', kind, KEY_LIMITS.kindBytes);
  requireText('id', id, KEY_LIMITS.idBytes);
}

/** Throws `refused` unless the metadata can be stored. */
export function requireMeta(meta: ReadonlyMap<string, string | null>): void {
  for (const [name, value] of meta) {
    requireText('meta key', name, KEY_LIMITS.metaBytes);
    if (value === null) continue;
    if (UNSTORABLE.test(value)) refuse(`the value of meta key ${name}`);
    requireSize(`the value of meta key ${name}`, value);
  }
}

/** Throws `refused` unless `limit` is a valid page size. */
export function requireLimit(limit: number): void {
  if (Number.isSafeInteger(limit) && limit >= 1 && limit <= MAX_PAGE_RECORDS) return;
  refuse(`a page of ${limit} records; 1 to ${MAX_PAGE_RECORDS} are allowed`);
}

/** False if no row can contain this text. Reads must then skip the query (see UNSTORABLE). */
export function isStorable(text: string): boolean {
  return !UNSTORABLE.test(text);
}

/** False when no row can meet the selection, whatever the database holds. */
export function isSatisfiable({ kind, owner, name, state }: Selection): boolean {
  return [kind, owner, name, state].every((text) => text === undefined || isStorable(text));
}

export function requireText(what: string, text: string, maxBytes: number): void {
  const fits = text.length * 3 <= maxBytes || Buffer.byteLength(text) <= maxBytes;
  if (text.length === 0 || !fits || UNSTORABLE.test(text)) {
    refuse(`${what} ${JSON.stringify(text.slice(0, 80))}`);
  }
}

export function requireSize(what: string, text: string): void {
  if (text.length * 3 <= MAX_FIELDS_BYTES || Buffer.byteLength(text) <= MAX_FIELDS_BYTES) return;
  refuse(`${what}: ${text.length} characters`);
}

export function refuse(what: string): never {
  throw new StoreError('refused', what);
}
