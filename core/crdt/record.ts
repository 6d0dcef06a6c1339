// A record is the unit of replication and storage. Each field belongs to a lattice (schema.ts), and
// the dot identifies the write that produced the record's current content.
// Invariant: a record is plain JSON data, and is never mutated.

import type { Json } from '../lib/json.ts';

/** One incarnation of one node: `<node id>.<incarnation>`. Each origin numbers its own writes. */
export type Origin = string;

/** Identifies a write: its origin, and its sequence number there, counted from 1. */
export interface Dot {
  readonly origin: Origin;
  readonly seq: number;
}

export interface RecordKey {
  readonly kind: string;
  readonly id: string;
}

export type Fields = { readonly [field: string]: Json };

/** A record without its dot. */
export interface Draft extends RecordKey {
  readonly fields: Fields;
}

/** One version of a replicated record. Unknown kinds and fields are passed on unchanged. */
export interface StoredRecord extends Draft {
  readonly dot: Dot;
}

/**
 * True for records that are never replicated. Their kind has a period in its name, which peers of
 * every version reject.
 */
export function isLocal({ kind }: Pick<RecordKey, 'kind'>): boolean {
  return kind.includes('.');
}

/** The placeholder dot of local records. */
export const NO_EVENT: Dot = { origin: '-', seq: 0 };

/** The key as one string, for maps. Kinds contain no slash. */
export function keyText(key: RecordKey): string {
  return `${key.kind}/${key.id}`;
}

export function distinctKeys(keys: readonly RecordKey[]): readonly RecordKey[] {
  return [...new Map(keys.map((key) => [keyText(key), key])).values()];
}

/** The key alone, so that an effect does not carry the whole record. */
export function keyOf({ kind, id }: RecordKey): RecordKey {
  return { kind, id };
}

/** The node ID of an origin, without its incarnation. */
export function nodeOf(origin: Origin): string {
  return origin.slice(0, origin.lastIndexOf('.'));
}
