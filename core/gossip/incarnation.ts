// Under which name a node numbers its events: a new one for each process, and whenever it has
// forgotten some of them. Invariant: no name is used twice, whatever was restored or copied.

import { nodeOf } from '../crdt/record.ts';
import type { ReplicaState } from '../crdt/replica.ts';
import { LIMITS } from '../lib/limits.ts';

/**
 * The same node under a new name; its old events become those of a stranger. The name comes from
 * the process and not from a count: a backup that is restored twice would count to the same.
 * `node`: its id, when that may have changed.
 */
export function nextIncarnation({ origin, seen, boot }: ReplicaState, node?: string): string {
  const name = `${node ?? nodeOf(origin)}.${boot}`;
  let next = name;
  for (let n = 2; next === origin || seen.has(next); n++) next = `${name}-${n}`;
  return next;
}

/**
 * Whether this process takes another name. Each process has one of its own, so it is told of events
 * that it has forgotten when its memory was put back with its machine, or by a peer that lies. Names
 * stay in all vectors; once many were taken, it is a lie, and to skip numbers is enough.
 */
export function mayReincarnate({ origin, seen, boot }: ReplicaState): boolean {
  const name = `${nodeOf(origin)}.${boot}`;
  const before = [...seen.keys()].filter((known) => known.startsWith(name));
  return before.length < LIMITS.incarnationsPerProcess;
}
