// Deletes this node's certificates below the pruning watermark, oldest first, a page per commit.
// Invariant: a certificate stays until this node's issuance log has it, and nothing is deleted while
// the watermark is ahead of this node's clock or of its own retention.

import type { Selection } from '../../crdt/columns.ts';
import { isPruned, isPruning } from '../../crdt/pruning.ts';
import { keyOf, type Record } from '../../crdt/record.ts';
import { prune } from '../../crdt/replica.ts';
import { LIMITS } from '../../lib/limits.ts';
import { slot } from '../../runtime/context.ts';
import type { Job } from '../../runtime/module.ts';
import { logOverdue, onlyLogged } from '../issuance-log/scan.ts';
import type { Context, RetentionApp, Transaction } from './app.ts';
import { RETENTION_LIMITS } from './limits.ts';
import { isAheadOfClock } from './status.ts';

interface Turn {
  /** When the next page may start: never, while one is running. */
  monoMs: number;
  /** When this deletion stops waiting for the issuance log's writer. */
  overdueMonoMs?: number;
}

const turnOf = slot((_: Context): Turn => ({ monoMs: 0 }));

export const DELETE: Job<RetentionApp> = {
  timer: {
    nextMonoMs,
    takeDue: (node) => {
      if (node.now.monoMs < nextMonoMs(node)) return false;
      turnOf(node).monoMs = Number.POSITIVE_INFINITY;
      return true;
    },
  },
  run: (tx) => {
    const isBlocked = isAheadOfClock(tx.node) || !deletePage(tx);
    const pauseMs = isBlocked ? RETENTION_LIMITS.pruneCheckMs : LIMITS.jobPauseMs;
    turnOf(tx.node).monoMs = tx.now.monoMs + pauseMs;
    return undefined;
  },
};

/** The oldest unrevoked certificates that expired at `fromMs` or later, and before `toMs`. */
export function prunableBetween(fromMs: number, toMs: number, limit: number): Selection {
  const period = { expiresAfterMs: fromMs - 1, expiresBeforeMs: toMs };
  return { kind: 'certificate', state: 'valid', ...period, byExpiry: true, limit };
}

function nextMonoMs(node: Context): number {
  if (!isPruning(node.replica)) return Number.POSITIVE_INFINITY;
  return Math.max(turnOf(node).monoMs, node.now.monoMs);
}

/** Returns false if some certificates have to stay for now. */
function deletePage(tx: Transaction): boolean {
  const { replica } = tx;
  const { pruning } = tx.snapshot;
  const limit = RETENTION_LIMITS.prunePage;
  const rows = tx.select(prunableBetween(pruning.doneMs, pruning.beforeMs, limit));
  // A row is as old as its load: since then the certificate may have been revoked.
  const current = tx.records(rows.map(keyOf)).filter((row) => row !== undefined);
  const due = current.filter((row) => isPruned(replica, row));
  if (due.length > 0 && exceedsRetention(tx)) return false;
  const logged = onlyLogged(tx, due);
  const unlogged = due.filter((row) => !logged.includes(row));
  const isAll = unlogged.length === 0;
  const endMs = rows.length < limit ? Infinity : replica.schema.prunableMsOf(rows.at(-1)!);
  // A certificate that has arrived since the load is not among the rows.
  const isComplete = isAll && pruning === replica.pruning;
  const doneMs = isComplete ? Math.min(endMs, pruning.beforeMs) : replica.pruning.doneMs;
  tx.update = prune(replica, tx.node.gossip?.hash, logged, doneMs);
  if (logged.length > 0) tx.mark('certificates were pruned');
  if (!isAll) waitForLog(tx, unlogged);
  else if (rows.length < limit) delete turnOf(tx.node).overdueMonoMs;
  return isAll;
}

/** The watermark may come from a node that set it, with a shorter retention, before it joined. */
function exceedsRetention({ replica, policy, now }: Transaction): boolean {
  const allowedMs = now.wallMs - (policy.retentionMs ?? Infinity);
  return replica.pruning.beforeMs > allowedMs + RETENTION_LIMITS.pruneMarginMs;
}

/** The writer never logs a certificate that it had pruned before the log was started. */
function waitForLog(tx: Transaction, unlogged: readonly Record[]): void {
  const turn = turnOf(tx.node);
  turn.overdueMonoMs ??= tx.now.monoMs + RETENTION_LIMITS.pruneLogWaitMs;
  if (tx.now.monoMs >= turn.overdueMonoMs) logOverdue(tx.node, unlogged);
  tx.mark('pruning waited for the issuance log');
}
