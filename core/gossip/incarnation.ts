// Picks a node's origin: a new one for each process, and whenever it has lost its own writes.
// Invariant: no origin is used twice, even if a database is restored or copied.

import { nodeOf } from '../crdt/record.ts';
import type { ReplicaState } from '../crdt/replica.ts';
import { LIMITS } from '../lib/limits.ts';

/**
 * A new origin for this node. It is derived from the boot ID and not from a counter, because a
 * backup that is restored twice would repeat the count. Pass `node` if its ID may have changed.
 */
export function nextIncarnation({ origin, seen, boot }: ReplicaState, node?: string): string {
  const name = `${node ?? nodeOf(origin)}.${boot}`;
  let next = name;
  for (let n = 2; next === origin || seen.has(next); n++) next = `${name}-${n}`;
  return next;
}

/**
 * Whether this process may take another origin. It can lack its own writes only if a VM snapshot
 * was restored or a peer is Byzantine. Origins stay in every vector, so after many of them we
 * assume the latter, and only skip sequence numbers.
 */
export function mayReincarnate({ origin, seen, boot }: ReplicaState): boolean {
  const name = `${nodeOf(origin)}.${boot}`;
  const before = [...seen.keys()].filter((known) => known.startsWith(name));
  return before.length < LIMITS.incarnationsPerProcess;
}
