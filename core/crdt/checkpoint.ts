// Checkpoints let a transfer resume when its cursor is no longer valid, because the sender has
// restarted or has received records out of order. A node never stores a new version under a dot
// that its vector covers, except to repair a lost row. So a cursor that lies within the vector
// stays true for every later state of that database.
// Invariant: only a database that descends from the state of a checkpoint accepts it. An older
// backup or another node may hold an unsent record under a dot that the checkpoint has passed.

import type { Checkpoint, Cursor, Delta } from './delta.ts';
import { compareDay, type ReplicaState, vectorOf } from './replica.ts';
import { countWrites, EMPTY_VECTOR, type VersionVector } from './version-vector.ts';

/** Orders the states of one incarnation: it grows with the vector, tombstone GC and expiry. */
export function revisionOf(state: ReplicaState): number {
  return countWrites(vectorOf(state)) + countWrites(state.gcWatermark) + compareDay(state);
}

/** A checkpoint after `sent`; undefined while we hold records beyond our vector. */
export function takeCheckpoint(state: ReplicaState, sent: VersionVector): Checkpoint | undefined {
  if (state.ahead.size > 0) return undefined;
  const total = countWrites(vectorOf(state));
  return { origin: state.origin, revision: revisionOf(state), sent, total };
}

/** Where a transfer continues: at its cursor, at its checkpoint, or at the start (null). */
export function resumeFrom(state: ReplicaState, cursor: Cursor | null): Cursor | null {
  if (cursor === null) return null;
  const { boot, generation, checkpoint } = cursor;
  if (boot === state.boot && generation === state.generation) return cursor;
  if (checkpoint === undefined) return null;
  const isCurrent = boot === state.boot && checkpoint.origin === state.origin;
  const ours = isCurrent ? { origin: state.origin, revision: revisionOf(state) } : state.loaded;
  if (ours?.origin !== checkpoint.origin || ours.revision < checkpoint.revision) return null;
  return { ...cursor, bulk: checkpoint.sent, urgent: EMPTY_VECTOR };
}

/** The delta for a peer that may not know checkpoints. */
export function withoutCheckpoint(delta: Delta): Delta {
  return delta.next === null ? delta : { ...delta, next: { ...delta.next, checkpoint: undefined } };
}
