// Record predicates that checkers share, such as whether one version is at least another.
// Invariant: versions are compared by lattice-model.ts, independently of the merge code.

import { timestampMs } from '../../core/crdt/hlc.ts';
import type { First } from '../../core/crdt/lattice.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import type { Json } from '../../core/lib/json.ts';
import { EPOCH_MS, MS } from '../lib/clock.ts';
import { isAtMost } from './lattice-model.ts';

type Fields = StoredRecord['fields'];

/** The first field in which `now` is not at least `before`; undefined if there is none. */
export function regressedField(
  schema: Schema,
  kind: string,
  before: Fields,
  now: Fields,
): string | undefined {
  if (before === now) return undefined;
  if (schema.isDeletable(kind) && now['deleted'] !== undefined) return undefined;
  for (const field in before) {
    const left: Json = before[field]!;
    const right = now[field];
    if (left === right) continue;
    if (right === undefined || !isAtMost(schema, kind, field, left, right)) return field;
  }
  return undefined;
}

/** Whether `held` is this version of the record, or a later one. */
export function includes(
  schema: Schema,
  held: StoredRecord | undefined,
  version: StoredRecord,
): boolean {
  return held !== undefined && !regressedField(schema, version.kind, version.fields, held.fields);
}

/** Like `regressedField`, but it also compares tombstones, which keep only two fields. */
export function missingField(
  schema: Schema,
  upper: StoredRecord,
  lower: StoredRecord,
): string | undefined {
  const { kind } = upper;
  if (!schema.isTombstone(upper)) return regressedField(schema, kind, lower.fields, upper.fields);
  return ['deleted', 'born'].find((field) => {
    const a = lower.fields[field];
    const b = upper.fields[field];
    return a !== undefined && (b === undefined || !isAtMost(schema, kind, field, a, b));
  });
}

/** When a tombstone's record was deleted, Unix ms. */
export function deletedMs({ fields }: StoredRecord): number {
  return timestampMs((fields['deleted'] as First).at);
}

/** True time in Unix milliseconds, without skew or drift. */
export function trueMs(nowUs: number): number {
  return EPOCH_MS + Math.floor(nowUs / MS);
}
