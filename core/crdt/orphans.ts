// Records that came in a page that was not the last, from a sender that is gone: nobody's vector
// speaks for their events. They become own events, so that they travel on.
// Invariant: only dots beyond the vector are given up, about which this node has promised nothing.
// Never here: when to call it. It may be called at any time, but costs a transfer to everyone; a
// node whose `ahead` stays over some rounds with all peers has such records.

import type { KeyedHash } from './digest.ts';
import { digestAfter } from './digest-state.ts';
import { manifestAfter } from './manifest.ts';
import type { Dot, Origin, Record } from './record.ts';
import { type ReplicaState, type ReplicaUpdate, vectorOf } from './replica.ts';
import { beyond } from './version-vector.ts';
import type { View } from './view.ts';

/**
 * Settles up to `limit` records of each of the origins, all of them unless some are given;
 * `state.ahead` has none of them when nothing is left. The rows of `view` must be of the instant of
 * `state`.
 */
export function adoptOrphans(
  state: ReplicaState,
  view: View,
  hash: KeyedHash,
  limit: number,
  only?: ReadonlySet<Origin>,
): ReplicaUpdate {
  const vector = vectorOf(state);
  const ahead = beyond(state.ahead, vector);
  const origins = [...ahead.keys()].filter((origin) => only?.has(origin) ?? true);
  const found = view.ranges(
    origins.map((origin) => ({ origin, afterSeq: vector.get(origin) ?? 0 })),
    limit,
  );
  let { seq } = state;
  const next = (): Dot => ({ origin: state.origin, seq: ++seq });
  const steps = found.flat().map((before) => ({ before, after: { ...before, dot: next() } }));
  const put: readonly Record[] = steps.map(({ after }) => after);
  const left = origins.filter((_, i) => found[i]!.length === limit);
  const isDone = (origin: Origin): boolean => origins.includes(origin) && !left.includes(origin);
  const remaining = new Map([...ahead].filter(([origin]) => !isDone(origin)));
  // Cursors may have been handed out beyond what is taken out here.
  const generation = state.generation + 1;
  // A record under another dot would slip past a walk that counts.
  const counted = digestAfter(state, hash, steps);
  const manifest = manifestAfter(state, put);
  const settled = { ...state, ...counted, seq, ahead: remaining, manifest, generation };
  return { state: settled, put, remove: [] };
}
