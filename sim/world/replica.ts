// Loads the replica from a machine's disk, for a process or for the replay that precedes it.

import { changedMetadata, replicaFrom } from '../../core/crdt/metadata.ts';
import { emptyReplica, type ReplicaState } from '../../core/crdt/replica.ts';
import { assert } from '../../core/lib/assert.ts';
import type { Disk } from './disk.ts';
import type { Environment } from './environment.ts';
import type { NodeView } from './world.ts';

/** Incarnations a node can take between two fresh databases. */
const INCARNATIONS = 1000;

/** The replica state on the disk; a fresh database gets an origin that was never used. */
export function replicaAtStart(
  { disk, id, index, boot }: NodeView & { readonly disk: Disk },
  { schema }: Environment,
): ReplicaState {
  const name = `${id}-${index}-${boot}`;
  const known = replicaFrom(schema, disk.metadata, name);
  if (known !== undefined) {
    assert('origin' in known, `the replica metadata of ${id} must be readable`);
    return known;
  }
  const fresh = emptyReplica(schema, `${id}.${boot * INCARNATIONS}`, name);
  disk.apply({ records: [], forget: [], metadata: changedMetadata(undefined, fresh) });
  return fresh;
}
