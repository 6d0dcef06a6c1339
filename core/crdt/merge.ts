// Merges two versions of one record, field by field, with the lattices of the schema. An absent
// field is below every value, and a tombstone is above every live version.
// Invariant: the result is the least upper bound of both versions, and its dot is that of a write
// with exactly this content, so a node that has seen that write needs nothing more.
// Never here: version vectors, storage or clocks.

import { type Json, ownValue } from '../lib/json.ts';
import { compareText, sameJson } from './canonical.ts';
import type { Dot, Fields, StoredRecord } from './record.ts';
import { MAX_UNKNOWN_FIELDS, type Schema } from './schema.ts';

/** The partial order on versions of a record. */
export type Relation = 'equal' | 'less' | 'greater' | 'concurrent';

/** The result: keep our version, adopt theirs with its dot, or store the join as a new write. */
export interface Merge {
  readonly outcome: 'keep' | 'adopt' | 'join';
  readonly record: StoredRecord;
}

/** The least upper bound of two versions. */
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

export function compare(schema: Schema, kind: string, a: Fields, b: Fields): Relation {
  // The same version arrives from several peers, so equality is by far the most common case.
  if (sameJson(a, b)) return 'equal';
  const isLess = leqFields(schema, kind, a, b);
  const isGreater = leqFields(schema, kind, b, a);
  if (isLess) return isGreater ? 'equal' : 'less';
  return isGreater ? 'greater' : 'concurrent';
}

/**
 * Merges a peer's version into ours. `nextDot` is used only for the outcome `join`.
 * Equal content keeps our dot. Swapping it for theirs could move the record below a cursor that a
 * peer's transfer has already passed (replica.ts).
 */
export function mergeRecord(
  schema: Schema,
  ours: StoredRecord | undefined,
  theirs: StoredRecord,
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

/** True if `b` already includes everything in `a`. */
export function leqFields(schema: Schema, kind: string, a: Fields, b: Fields): boolean {
  if (schema.isDeletable(kind) && ('deleted' in a || 'deleted' in b)) {
    return sameJson(joinFields(schema, kind, a, b), b);
  }
  let unknown = 0;
  for (const field of Object.keys(a)) {
    const right = ownValue(b, field);
    if (right === undefined) {
      // A field that the limit on unknown fields cuts off is not in the join either.
      if (schema.isKnownField(kind, field) || unknownOf(schema, kind, b) < MAX_UNKNOWN_FIELDS)
        return false;
      unknown++;
    } else if (a[field] !== right && !schema.latticeOf(kind, field).leq(a[field]!, right))
      return false;
  }
  return unknown === 0 || sameJson(joinFields(schema, kind, a, b), b);
}

/** The field names of both, sorted. Only the first unknown ones stay, which is still a lattice. */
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
