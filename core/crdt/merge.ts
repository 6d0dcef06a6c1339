// Merging two versions of one record: field by field in the lattices of the schema. A field that is
// absent is below every value. A tombstone is above everything that is not deleted.
// Invariant: the content of the result is the least that is at or above both, and its dot is the
// dot of an event with exactly this content, so whoever has seen that event needs nothing more.
// Never here: version vectors, storage, clocks.

import { type Json, ownValue } from '../lib/json.ts';
import { compareText, sameJson } from './canonical.ts';
import type { Dot, Fields, Record } from './record.ts';
import { MAX_UNKNOWN_FIELDS, type Schema } from './schema.ts';

/** How the content of one version relates to that of another. */
export type Relation = 'equal' | 'less' | 'greater' | 'concurrent';

/** What a merge came to: nothing new, theirs under its own dot, or a new local event. */
export interface Merge {
  readonly outcome: 'keep' | 'adopt' | 'join';
  readonly record: Record;
}

/** The least content at or above both. */
export function joinFields(schema: Schema, kind: string, a: Fields, b: Fields): Fields {
  const isGone = schema.isDeletable(kind) && ('deleted' in a || 'deleted' in b);
  const joined: { [field: string]: Json } = {};
  for (const field of fieldNames(schema, kind, a, b)) {
    if (isGone && field !== 'deleted' && field !== 'born') continue;
    const left = ownValue(a, field);
    const right = ownValue(b, field);
    if (left === undefined || right === undefined || left === right) {
      joined[field] = left === undefined ? right! : left;
    } else joined[field] = schema.latticeOf(kind, field).join(left, right);
  }
  return joined;
}

/** Relates the contents of two versions of one record. */
export function compare(schema: Schema, kind: string, a: Fields, b: Fields): Relation {
  // What comes from one peer comes from the others too: nearly always it is just the same.
  if (sameJson(a, b)) return 'equal';
  const isLess = leqFields(schema, kind, a, b);
  const isGreater = leqFields(schema, kind, b, a);
  if (isLess) return isGreater ? 'equal' : 'less';
  return isGreater ? 'greater' : 'concurrent';
}

/**
 * Merges a peer's version into ours. `nextDot` is used only for the outcome `join`.
 * Equal content keeps our dot, whatever theirs is: exchanging it for another would let a record
 * drop below a cursor that a peer's paged delta has already passed (core/crdt/replica.ts).
 */
export function mergeRecord(
  schema: Schema,
  ours: Record | undefined,
  theirs: Record,
  nextDot: Dot,
): Merge {
  if (ours === undefined) return { outcome: 'adopt', record: theirs };
  const { kind, id } = ours;
  switch (compare(schema, kind, ours.fields, theirs.fields)) {
    case 'equal':
    case 'greater':
      return { outcome: 'keep', record: ours };
    case 'less':
      return { outcome: 'adopt', record: theirs };
    case 'concurrent': {
      const fields = joinFields(schema, kind, ours.fields, theirs.fields);
      return { outcome: 'join', record: { kind, id, fields, dot: nextDot } };
    }
  }
}

/** True when b already holds everything of a. */
export function leqFields(schema: Schema, kind: string, a: Fields, b: Fields): boolean {
  if (schema.isDeletable(kind) && ('deleted' in a || 'deleted' in b)) {
    return sameJson(joinFields(schema, kind, a, b), b);
  }
  let unknown = 0;
  for (const field of Object.keys(a)) {
    const right = ownValue(b, field);
    if (right === undefined) {
      // A field cut off by the bound on unknown fields is in no join either.
      if (schema.isKnownField(kind, field) || unknownOf(schema, kind, b) < MAX_UNKNOWN_FIELDS)
        return false;
      unknown++;
    } else if (a[field] !== right && !schema.latticeOf(kind, field).leq(a[field]!, right))
      return false;
  }
  return unknown === 0 || sameJson(joinFields(schema, kind, a, b), b);
}

/**
 * The fields of either, sorted; of the unknown ones only the first few, which is still a lattice.
 */
function fieldNames(schema: Schema, kind: string, a: Fields, b: Fields): readonly string[] {
  const names = Object.keys(a);
  for (const name of Object.keys(b)) if (!Object.hasOwn(a, name)) names.push(name);
  names.sort(compareText);
  if (names.length <= MAX_UNKNOWN_FIELDS) return names;
  const known = names.filter((name) => schema.isKnownField(kind, name));
  if (names.length - known.length <= MAX_UNKNOWN_FIELDS) return names;
  const unknown = names.filter((name) => !schema.isKnownField(kind, name));
  return [...known, ...unknown.slice(0, MAX_UNKNOWN_FIELDS)];
}

function unknownOf(schema: Schema, kind: string, fields: Fields): number {
  return Object.keys(fields).filter((field) => !schema.isKnownField(kind, field)).length;
}
