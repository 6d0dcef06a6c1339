// A node that is about to stop gives back what it does for the whole cluster, the write slot of the log and
// the duty of telling people, and the orders that it works on, such as those that wait for the log. Others
// take that over at once, and not when its leases lapse. Challenges stay: some are a mail that was sent.
// And it hands over all that it has written: clients go on at other nodes, and this one may never come back.
// Invariant: it ends in time. If nobody hears of it, or an older version does, the leases lapse as
// those of a node that has died.

import type { WebResponse } from '../contract/effect.ts';
import { LIMITS } from '../contract/limits.ts';
import type { RecordKey } from '../crdt/record.ts';
import { vectorOf } from '../crdt/replica.ts';
import { EMPTY_VECTOR, hasNewsOf, withDot } from '../crdt/version-vector.ts';
import type { Gossip } from '../gossip/gossip.ts';
import type { LogReplica } from '../issuance-log/work.ts';
import { done } from '../runtime/result.ts';
import type { Transaction } from '../runtime/transaction.ts';

/** While others have yet to hear of it. */
interface Leaving {
  /** How many leases were given back. */
  readonly left: number;
  readonly untilMonoMs: number;
}

/**
 * Answers once all members that can be reached have all its events, or after some time; `lacking` has the
 * URLs of those that do not.
 */
export function leave(
  tx: Transaction,
  keeper: LogReplica | undefined,
  cluster: Gossip | undefined,
  to: string | undefined,
): { readonly response: WebResponse } | { readonly wait: { key: RecordKey; ms: number } } {
  const { memory, now, replica } = tx;
  if (cluster === undefined || cluster.membership.isRemoved) return { response: done({ left: 0 }) };
  const { membership, rounds, catchUp } = cluster;
  if (memory.note === undefined) {
    const left = giveBack(tx, keeper, cluster);
    memory.note = { left, untilMonoMs: now.monoMs + LIMITS.leaveMs } satisfies Leaving;
    // There is no later for those who did not answer the last time.
    if (to === undefined) rounds.lookAgain();
  }
  const { left, untilMonoMs } = memory.note as Leaving;
  // Also the events that this step is about to make.
  const last = { origin: replica.origin, seq: replica.seq + tx.drafts.size };
  const vector = withDot(vectorOf(replica), last);
  const behind = membership.peers.filter((peer) => {
    const seen = rounds.seenBy(peer) ?? EMPTY_VECTOR;
    return peer === (to ?? peer) && hasNewsOf(membership.self.node, vector, seen);
  });
  if (behind.length === 0) return { response: done({ left }) };
  if (now.monoMs >= untilMonoMs || !behind.some((peer) => rounds.isReachable(peer))) {
    return { response: done({ left, lacking: behind.map((peer) => membership.urlOf(peer)) }) };
  }
  // A wave calls them at once, also from a node that begins no rounds. Its end may wait for somebody else.
  return { wait: { key: catchUp.enter(), ms: LIMITS.waitCheckMs } };
}

/** Answers how many leases it had. */
function giveBack(tx: Transaction, keeper: LogReplica | undefined, { leases }: Gossip): number {
  const left = tx.records(leases.own(LIMITS.leftAtOnce)).filter((record) => {
    const lease = record && leases.returned(record);
    if (lease === undefined) return false;
    tx.put(record!.kind, record!.id, { [record!.kind === 'order' ? 'owner' : 'claim']: lease });
    return true;
  });
  if (keeper !== undefined) keeper.log.awayMonoMs = tx.now.monoMs + LIMITS.awayMs;
  return left.length;
}
