// What checkers ask of the contents of records: whether one version is at or above another, and
// whether a missing record may be missing.
// Invariant: the order is the lattices' own, not what a merge happens to do.

import { LIMITS } from '../../core/contract/limits.ts';
import type { Record } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import type { Json } from '../../core/lib/json.ts';
import { EPOCH_MS, MS } from '../lib/clock.ts';
import type { WorldView } from '../world/world.ts';

type Fields = Record['fields'];

/** The first field in which `now` is not at or above `before`; undefined when it is in all. */
export function lowered(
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
    if (right === undefined || !schema.latticeOf(kind, field).leq(left, right)) return field;
  }
  return undefined;
}

/** True when a record may have been swept by now, on a clock that is right. */
export function mayBeSwept(record: Record, { schema, nowUs }: WorldView): boolean {
  const expiresMs = schema.expiresMsOf(record);
  return expiresMs !== undefined && expiresMs + LIMITS.expiredRetentionMs <= trueMs(nowUs);
}

/** Unix milliseconds on a clock that is right. */
export function trueMs(nowUs: number): number {
  return EPOCH_MS + Math.floor(nowUs / MS);
}
