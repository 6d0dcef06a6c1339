// Validates a delta from a peer, merges it, and reacts to what it reveals: that this node has lost
// its own writes, or that the two replicas have diverged.
// Invariant: one invalid record rejects the whole delta, so the vector never passes a skipped write.

import type { Delta } from '../../crdt/delta.ts';
import type { KeyedHash } from '../../crdt/digest.ts';
import { type Receipt, receive } from '../../crdt/receive.ts';
import { keyOf } from '../../crdt/record.ts';
import { type ReplicaState, reincarnate, vectorOf } from '../../crdt/replica.ts';
import { joinVectors, MAX_ORIGINS } from '../../crdt/version-vector.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { RecordReader, SyncResult } from '../contract.ts';
import type { Effects } from '../effects.ts';
import type { Membership } from '../members/membership.ts';
import type { Repairs } from '../repair/repair.ts';
import { nextIncarnation } from './incarnation.ts';
import type { RecordCheck } from './record-check.ts';
import { viewOf } from './view.ts';

export interface Merger {
  readonly hash: KeyedHash;
  readonly check: RecordCheck;
  readonly repairs: Repairs;
  readonly membership: Membership;
}

export function mergeDelta(
  store: RecordReader,
  out: Effects,
  merger: Merger,
  peer: string,
  delta: Delta,
): SyncResult {
  const about = { seen: delta.complete?.vector, clockMs: delta.clockMs };
  if (!isValid(store, out, merger, peer, delta)) return { ...about, followUp: 'reject' };
  const { replica, now } = store;
  const expiredMs = now.wallMs - LIMITS.expiredRetentionMs;
  const receipt = receive(replica, viewOf(store), merger.hash, peer, delta, expiredMs);
  if (receipt.result === 'forgotten') {
    const origin = nextIncarnation(replica);
    out.commit(replica, { state: reincarnate(replica, origin) });
    out.mark('a new incarnation was taken');
    const message = "database is missing this node's own writes; recovering them from peers";
    out.log('warn', message, { peer, origin });
    return { ...about, followUp: 'again' };
  }
  markMerge(replica, out, peer, receipt);
  const { agrees, result, put, state } = receipt;
  const added = put.filter((record) => !store.stored(record) && !state.schema.isTombstone(record));
  const kinds = added.map(({ kind }) => kind);
  const gain = { kinds, isComplete: result === 'complete', isEstablished: delta.isEstablished };
  const stored = { vector: about.seen, last: delta.known ?? undefined };
  out.commit(replica, {
    ...receipt,
    state: merger.repairs.merged(peer, delta, receipt, now.monoMs, out),
  });
  // A new repair waits for the next sync, so that a divergence that never heals cannot flood the
  // network.
  const isMore = result === 'merged' && delta.next !== null;
  return { ...about, followUp: isMore ? 'again' : 'rest', agrees, gain, stored };
}

function isValid(
  store: RecordReader,
  out: Effects,
  { check }: Merger,
  peer: string,
  delta: Delta,
): boolean {
  if (hasTooManyOrigins(store.replica, delta)) {
    out.log('error', 'peer reported too many origins', { peer });
    return false;
  }
  const incoming = [...delta.records, ...(delta.scan?.records ?? [])];
  const ours = store.records(incoming.map(keyOf));
  for (const [at, record] of incoming.entries()) {
    const field = check.invalidPart(record, ours[at]);
    if (field === undefined) continue;
    out.log('error', 'peer sent an invalid record', { peer, field, id: record.id });
    return false;
  }
  return true;
}

/** Our vector must not outgrow what peers accept. */
function hasTooManyOrigins(state: ReplicaState, { complete }: Delta): boolean {
  if (complete === null || complete.vector.size + state.seen.size < MAX_ORIGINS) return false;
  return joinVectors(vectorOf(state), complete.vector).size >= MAX_ORIGINS;
}

function markMerge(
  before: ReplicaState,
  out: Effects,
  peer: string,
  { put, result, state }: Receipt,
): void {
  if (put.length > 0) out.mark('records merged from a peer');
  if (put.some(({ dot }) => dot.origin === before.origin))
    out.mark('concurrent versions were joined');
  if (result === 'merged') out.mark('a sync needed several deltas');
  if (before.pulls.get(peer)?.scan && !state.pulls.has(peer)) out.mark('a full reconciliation ran');
}
