// A graceful shutdown. The node releases its cluster-wide jobs, the log's write slot and its orders,
// so that others take over at once. It keeps its challenges, because some are emails already sent.
// It also pushes its last writes: clients continue at other nodes, and this one may never return.
// Invariant: it ends within a timeout. If no peer is notified, the leases expire as after a crash.

import { vectorOf } from './crdt/replica.ts';
import { EMPTY_VECTOR, hasUnseenWrites, withDot } from './crdt/version-vector.ts';
import { LIMITS } from './lib/limits.ts';
import { slot } from './runtime/context.ts';
import { departureOf, release } from './runtime/leases.ts';
import type { Module, Wait } from './runtime/module.ts';
import { done, type Result } from './runtime/result.ts';
import type { Memory, Transaction } from './runtime/transaction.ts';

export const SHUTDOWN_LIMITS = {
  /** How long a stopping node waits for its peers to learn of the leases it has released. */
  leaveMs: 2_000,
  /** How many leases it releases. */
  leftAtOnce: 256,
  /** For how long it then stays away from cluster-wide work. */
  awayMs: 30_000,
} as const;

export const shutdown = { commands: { leave: { run: leave, runsUnready: true } } } satisfies Module;

const progressOf = slot((_: Memory): { left?: number; untilMonoMs?: number } => ({}));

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
  if (progress.left === undefined) {
    progress.left = releaseAll(tx);
    // This is the last chance for peers that are backing off.
    if (to === undefined) tx.gossip({ kind: 'retry-peers' });
  }
  const { left } = progress;
  const untilMonoMs = (progress.untilMonoMs ??= now.monoMs + SHUTDOWN_LIMITS.leaveMs);
  // Including the writes of this step.
  const last = { origin: replica.origin, seq: replica.seq + tx.drafts.size };
  const vector = withDot(vectorOf(replica), last);
  const behind = membership.peers.filter((peer) => {
    const seen = links.to(peer).seen ?? EMPTY_VECTOR;
    return peer === (to ?? peer) && hasUnseenWrites(membership.self.node, vector, seen);
  });
  if (behind.length === 0) return done({ left });
  if (now.monoMs >= untilMonoMs || !behind.some((peer) => links.to(peer).mayBeUp())) {
    return done({ left, lacking: behind.map((peer) => membership.urlOf(peer)) });
  }
  // A barrier syncs at once, even from a passive node. Its end may wait for another peer, so poll.
  tx.gossip({ kind: 'want-barrier' });
  return { key: gossip.nextBarrier, ms: LIMITS.waitCheckMs };
}

function releaseAll(tx: Transaction): number {
  const own = tx.node.leases!.own.filter(({ kind }) => kind !== 'authorization');
  const released = tx
    .records(own.slice(0, SHUTDOWN_LIMITS.leftAtOnce))
    .filter((record) => record && release(tx, record));
  departureOf(tx.node).untilMonoMs = tx.now.monoMs + SHUTDOWN_LIMITS.awayMs;
  return released.length;
}
