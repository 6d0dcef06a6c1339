// What a node holds in memory besides its cache, and how modules add state of their own.
// Invariant: all of it except the replica state is lost with the process.

import type { KeyedHash } from '../crdt/digest.ts';
import type { ReplicaState } from '../crdt/replica.ts';
import type { Gossip } from '../gossip/gossip.ts';
import type { Leases } from '../lease/leases.ts';
import type { Now } from '../lib/time.ts';
import type { App } from './contract.ts';

interface HasSlots {
  readonly slots: Map<object, unknown>;
}

export interface Context<A extends App = App> extends HasSlots {
  readonly options: A['options'];
  readonly policy: A['options']['policy'];
  readonly now: Now;
  readonly replica: ReplicaState;
  /** Hashes records for the digest, if the node keeps one. */
  readonly hash: KeyedHash | undefined;
  /** Both are undefined in single-node mode. */
  readonly gossip: Gossip | undefined;
  readonly leases: Leases | undefined;
  /** Why the node is not serving; undefined if it is. */
  readonly unready: string | undefined;
}

/**
 * Declares private state of a module, and returns its accessor. The state is created on first use,
 * once for each node (`Context`) or once for each task (`Memory`).
 */
export function slot<H extends HasSlots, T extends object>(
  create: (holder: H) => T,
): (holder: H) => T {
  return (holder) => {
    let state = holder.slots.get(create) as T | undefined;
    if (state === undefined) holder.slots.set(create, (state = create(holder)));
    return state;
  };
}
