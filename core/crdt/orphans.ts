// Adopts orphaned records. If a sender dies partway through a chain of deltas, we hold records
// whose dots no version vector covers. They get new local dots, so that anti-entropy spreads them.
// Invariant: only dots beyond our vector are replaced, and we never claimed to have those.
// Adoption is always safe, but resends the records to every peer, so
// core/gossip/repair/maintenance.ts waits until `ahead` has not moved for several rounds.

import type { KeyedHash } from './digest.ts';
import { digestAfter } from './digest-state.ts';
import { manifestAfter } from './manifest.ts';
import type { Dot, Origin, StoredRecord } from './record.ts';
import { type ReplicaState, type ReplicaUpdate, vectorOf } from './replica.ts';
import { dotText, entriesAhead } from './version-vector.ts';
import type { View } from './view.ts';

/**
 * Adopts up to `limit` records from each origin, or from each one in `only`. An origin leaves
 * `state.ahead` once it has no orphans left. `view` must show the same instant as `state`.
 */
export function adoptOrphans(
  state: ReplicaState,
  view: View,
  hash: KeyedHash,
  limit: number,
  only?: ReadonlySet<Origin>,
): ReplicaUpdate {
  const vector = vectorOf(state);
  const ahead = entriesAhead(state.ahead, vector);
  const origins = [...ahead.keys()].filter((origin) => only?.has(origin) ?? true);
  const found = view.ranges(
    origins.map((origin) => ({ origin, afterSeq: vector.get(origin) ?? 0 })),
    limit,
  );
  let { seq } = state;
  const next = (): Dot => ({ origin: state.origin, seq: ++seq });
  const steps = found.flat().map((before) => ({ before, after: { ...before, dot: next() } }));
  const put: readonly StoredRecord[] = steps.map(({ after }) => after);
  const left = origins.filter((_, i) => found[i]!.length === limit);
  const isDone = (origin: Origin): boolean => origins.includes(origin) && !left.includes(origin);
  const remaining = new Map([...ahead].filter(([origin]) => !isDone(origin)));
  // Cursors that we handed out may already be past these records.
  const generation = state.generation + 1;
  // A running scrub has to account for the changed dots.
  const counted = digestAfter(state, hash, steps);
  const manifest = manifestAfter(state, put);
  // Peers may still have a tombstone under its old dot after we purge it. It must not come back.
  const tombstones = found.flat().filter((record) => state.schema.isTombstone(record));
  const adopted = new Set([...state.adopted, ...tombstones.map(({ dot }) => dotText(dot))]);
  const settled = { ...state, ...counted, seq, ahead: remaining, adopted, manifest, generation };
  return { state: settled, put, remove: [] };
}
