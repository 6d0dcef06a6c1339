// One batch of the scrub on a running node, with or without peers.
// Invariant: a row that has been rewritten since it was requested is not counted again.

import type { KeyedHash } from '../../crdt/digest.ts';
import type { RecordKey } from '../../crdt/record.ts';
import type { ReplicaUpdate } from '../../crdt/replica.ts';
import { scrub } from '../../crdt/scrub.ts';
import { assert } from '../../lib/assert.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { RecordReader } from '../contract.ts';
import { viewOf } from '../sync/view.ts';

interface Batch {
  readonly update: ReplicaUpdate;
  readonly keys: readonly RecordKey[];
  readonly isLast: boolean;
}

/** Undefined if the rows must be read again: a record has arrived below their end, or the scrub restarted. */
export function scrubBatch(store: RecordReader, hash: KeyedHash): Batch | undefined {
  const { replica } = store;
  assert(replica.scrub !== null, 'a scrub must stay in progress until its last batch');
  const keys: RecordKey[] = [];
  const update = scrub(replica, viewOf(store), hash, LIMITS.selectionPage, (row) => {
    keys.push(row);
    // A record that was written after the rows were requested is in the cache.
    const cached = store.peek(row);
    const { origin, seq } = row.dot;
    return cached === undefined || (cached?.dot.origin === origin && cached.dot.seq === seq);
  });
  const { generation, scrub: then } = store.snapshot;
  const isCurrent = generation === replica.generation && then?.to === replica.scrub.to;
  return isCurrent ? { update, keys, isLast: update.state.scrub === null } : undefined;
}
