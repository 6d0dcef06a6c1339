// Picks a node's origin: a new one for each process, and whenever it has lost its own writes.
// Invariant: no origin is used twice, even if a database is restored or copied.

import { nodeOf } from '../../crdt/record.ts';
import type { ReplicaState } from '../../crdt/replica.ts';

/**
 * A new origin for this node. It is derived from the boot ID and not from a counter, because a
 * backup that is restored twice would repeat the count. Pass `node` if its ID may have changed.
 */
export function nextIncarnation({ origin, seen, boot }: ReplicaState, node?: string): string {
  const name = `${node ?? nodeOf(origin)}.${boot}`;
  // An origin without writes is not in `seen`, so counting from the start could return to it.
  const suffix = origin.startsWith(`${name}-`) ? origin.slice(name.length + 1) : '';
  let count = Number(suffix) || 1;
  let next = count === 1 ? name : origin;
  while (next === origin || seen.has(next)) next = `${name}-${++count}`;
  return next;
}
