// Loads this node's identity from its database: its ID (random at first start, or derived from its
// keys) and its durable replica state. Invariant: both are durable before the first event, and the
// database has just accepted a write.

import { randomBytes } from 'node:crypto';
import { changedMetadata, replicaFrom } from '../../core/crdt/metadata.ts';
import { emptyReplica, type ReplicaState } from '../../core/crdt/replica.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import { toId } from '../../core/lib/id.ts';
import { CLOCK_DOUBT } from '../../core/runtime/clock-guard.ts';
import { OperatorError } from '../../io/operator-error.ts';
import type { Store } from '../../io/store/store.ts';

export interface NodeIdentity {
  /** 20 bytes, base64url. */
  readonly node: string;
  readonly replica: ReplicaState;
  readonly clockDoubt?: string | undefined;
}

/**
 * Reads the identity, or creates one in a fresh database. `boot` identifies this process. In a
 * cluster, `keyed` (the ID derived from the node's keys) replaces any stored ID.
 */
export async function loadIdentity(
  store: Store,
  schema: Schema,
  boot: string,
  keyed?: string,
): Promise<NodeIdentity> {
  const meta = await store.meta();
  const known = keyed ?? meta.get('node');
  const replica = replicaFrom(schema, meta, boot);
  if (replica !== undefined && 'broken' in replica) {
    throw new OperatorError(
      `the database is corrupted: metadata entry "${replica.broken}" is invalid`,
    );
  }
  if (known !== undefined && replica !== undefined) {
    // A database that can be read but not written must not make the node ready.
    const entries = new Map([['boot', boot] as const, ['node', known] as const]);
    await store.commit({ records: [], forget: [], meta: entries });
    return { node: known, replica, clockDoubt: meta.get(CLOCK_DOUBT) };
  }
  const node = known ?? toId(randomBytes(20));
  const fresh = emptyReplica(schema, `${node}.${boot}`, boot);
  const entries = new Map([
    ...changedMetadata(undefined, fresh),
    ['boot', boot] as const,
    ['node', node] as const,
  ]);
  await store.commit({ records: [], forget: [], meta: entries });
  return { node, replica: fresh };
}
