// The unit of replication and of storage: a record of one kind, whose fields each belong to a
// lattice (schema.ts), stamped with the dot of the event whose content it equals.
// Invariant: a record is plain JSON data, never mutated after it was made.

import type { Json } from '../lib/json.ts';

/** An origin is one incarnation of one node: `<node id>.<incarnation>`. It numbers its own events. */
export type Origin = string;

/** The event a record's content equals: the seq-th event of an origin, counted from 1. */
export interface Dot {
  readonly origin: Origin;
  readonly seq: number;
}

export interface RecordKey {
  readonly kind: string;
  readonly id: string;
}

export type Fields = { readonly [field: string]: Json };

/** The content of a record, before or without its dot. */
export interface Draft extends RecordKey {
  readonly fields: Fields;
}

/** One version of a replicated record. Unknown kinds and fields are kept and passed on untouched. */
export interface Record extends Draft {
  readonly dot: Dot;
}

/**
 * True for records that a node keeps for itself. A dot in the name of a kind is refused by peers of
 * every version, so such a record neither comes from another node nor goes to one.
 */
export function isLocal({ kind }: Pick<RecordKey, 'kind'>): boolean {
  return kind.includes('.');
}

/** The dot of local records: no event of any node. */
export const NO_EVENT: Dot = { origin: '-', seq: 0 };

/** The key as one string, for maps. Kinds contain no slash. */
export function keyText(key: RecordKey): string {
  return `${key.kind}/${key.id}`;
}

/** The key alone, so that an effect does not carry the whole record. */
export function keyOf({ kind, id }: RecordKey): RecordKey {
  return { kind, id };
}

/** The node ID of an origin, without its incarnation. */
export function nodeOf(origin: Origin): string {
  return origin.slice(0, origin.lastIndexOf('.'));
}
