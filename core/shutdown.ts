// A graceful shutdown. The node releases its validations, orders, cluster-wide jobs and the log's write
// slot, so that others take over at once. It keeps email challenges, whose email may be on its way.
// It also pushes its last writes: clients continue at other nodes, and this one may never return.
// Invariant: it ends within a timeout. If no peer is notified, the leases expire as after a crash.

import type { RecordKey } from './crdt/record.ts';
import { vectorOf } from './crdt/replica.ts';
import { EMPTY_VECTOR, hasUnseenWrites, withDot } from './crdt/version-vector.ts';
import { isMailing } from './features/acme/records/records.ts';
import { LIMITS } from './lib/limits.ts';
import { slot } from './runtime/context.ts';
import { departureOf, release } from './runtime/leases.ts';
import type { Module, Wait } from './runtime/module.ts';
import { done, type Result } from './runtime/result.ts';
import type { Memory, Transaction } from './runtime/transaction.ts';

export const SHUTDOWN_LIMITS = {
  /** How long a stopping node waits for its peers to learn of the leases it has released. */
  leaveMs: 2_000,
  /** How many leases it releases in one step. */
  leftAtOnce: 256,
  /** For how long it then leaves work to its peers. */
  awayMs: 30_000,
} as const;

export const shutdown = { commands: { leave: { run: leave, runsUnready: true } } } satisfies Module;

interface Progress {
  releasedCount: number;
  /** The leases that remain for later steps. Undefined until the first step has run. */
  remaining?: readonly RecordKey[];
  untilMonoMs?: number;
}

const progressOf = slot((_: Memory): Progress => ({ releasedCount: 0 }));

/**
 * Returns once every reachable member (or just `to`) has all of this node's writes, or on timeout.
 * `left` counts the released leases, and `lacking` has the URLs of members that are still behind.
 */
function leave(
  tx: Transaction,
  { to }: { readonly to?: string },
): Result<{ left: number; lacking?: readonly string[] }> | Wait {
  const {
    now,
    replica,
    node: { gossip },
  } = tx;
  if (gossip === undefined || gossip.membership.isStopped) return done({ left: 0 });
  const { membership, links } = gossip;
  const progress = progressOf(tx.memory);
  const isFirstStep = progress.remaining === undefined;
  const hasMore = releaseSome(tx, progress);
  if (isFirstStep) departureOf(tx.node).untilMonoMs = now.monoMs + SHUTDOWN_LIMITS.awayMs;
  // This is the last chance for peers that are backing off.
  if (isFirstStep && to === undefined) tx.gossip({ kind: 'retry-peers' });
  const left = progress.releasedCount;
  const untilMonoMs = (progress.untilMonoMs ??= now.monoMs + SHUTDOWN_LIMITS.leaveMs);
  // Including the writes of this step.
  const last = { origin: replica.origin, seq: replica.seq + tx.drafts.size };
  const vector = withDot(vectorOf(replica), last);
  const behind = membership.peers.filter((peer) => {
    const seen = links.to(peer).seen ?? EMPTY_VECTOR;
    return peer === (to ?? peer) && hasUnseenWrites(membership.self.node, vector, seen);
  });
  const isWaiting = hasMore || behind.some((peer) => links.to(peer).mayBeUp());
  if (!isWaiting || now.monoMs >= untilMonoMs) {
    const lacking = behind.map((peer) => membership.urlOf(peer));
    return done(lacking.length === 0 ? { left } : { left, lacking });
  }
  // A barrier syncs at once, even from a passive node. Its end may wait for another peer, so poll.
  tx.gossip({ kind: 'want-barrier' });
  return { key: gossip.nextBarrier, ms: LIMITS.waitCheckMs };
}

/** Releases the next batch of leases. Returns whether any remain. */
function releaseSome(tx: Transaction, progress: Progress): boolean {
  const { remaining = tx.node.leases!.own } = progress;
  const released = tx
    .records(remaining.slice(0, SHUTDOWN_LIMITS.leftAtOnce))
    .filter((record) => record && !isMailing(record) && release(tx, record));
  progress.releasedCount += released.length;
  progress.remaining = remaining.slice(SHUTDOWN_LIMITS.leftAtOnce);
  return progress.remaining.length > 0;
}
