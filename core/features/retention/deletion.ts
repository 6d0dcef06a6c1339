// Deletes this node's certificates below the pruning watermark, oldest first, a page per commit.
// Invariant: a certificate stays until this node's issuance log has it, and nothing is deleted while
// the watermark is too recent for this node's clock and retention.

import type { Selection } from '../../crdt/columns.ts';
import { isPruned, isPruning } from '../../crdt/pruning.ts';
import { keyOf, type StoredRecord } from '../../crdt/record.ts';
import { prune } from '../../crdt/replica.ts';
import { LIMITS } from '../../lib/limits.ts';
import { slot } from '../../runtime/context.ts';
import type { Job } from '../../runtime/module.ts';
import { logOverdue, onlyLogged } from '../issuance-log/scan.ts';
import type { Context, RetentionApp, Transaction } from './app.ts';
import { RETENTION_LIMITS } from './limits.ts';
import { isTooRecent } from './status.ts';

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
    const pauseMs = deletePage(tx) ? LIMITS.jobPauseMs : RETENTION_LIMITS.pruneCheckMs;
    turnOf(tx.node).monoMs = tx.now.monoMs + pauseMs;
    return undefined;
  },
};

/** The oldest unrevoked certificates that expired at `fromMs` or later, and before `toMs`. */
export function prunableBetween(fromMs: number, toMs: number, limit: number): Selection {
  const period = { expiresAfterMs: fromMs - 1, expiresBeforeMs: toMs };
  return { kind: 'certificate', state: 'valid', ...period, byExpiry: true, limit };
}

/** The next certificates to delete, and the expiry at which their page ends: Infinity if it is the last. */
export function nextPage(tx: Transaction): { due: readonly StoredRecord[]; endMs: number } {
  const { replica } = tx;
  const { pruning } = tx.snapshot;
  const limit = RETENTION_LIMITS.prunePage;
  const rows = tx.select(prunableBetween(pruning.doneMs, pruning.beforeMs, limit));
  // A row is as old as its load: since then the certificate may have been revoked.
  const current = tx.records(rows.map(keyOf)).filter((row) => row !== undefined);
  return {
    due: current.filter((row) => isPruned(replica, row)),
    endMs: rows.length < limit ? Infinity : replica.schema.prunableMsOf(rows.at(-1)!),
  };
}

function nextMonoMs(node: Context): number {
  if (!isPruning(node.replica)) return Number.POSITIVE_INFINITY;
  return Math.max(turnOf(node).monoMs, node.now.monoMs);
}

/** Returns false if some certificates have to stay for now. */
function deletePage(tx: Transaction): boolean {
  const { replica } = tx;
  const { pruning } = tx.snapshot;
  const { due, endMs } = nextPage(tx);
  if (isTooRecent(tx.node, due.length > 0)) return false;
  const logged = onlyLogged(tx, due);
  const unlogged = due.filter((row) => !logged.includes(row));
  const isAll = unlogged.length === 0;
  // A certificate that has arrived since the load is not among the rows.
  const isComplete = isAll && pruning === replica.pruning;
  const doneMs = isComplete ? Math.min(endMs, pruning.beforeMs) : replica.pruning.doneMs;
  tx.update = prune(replica, tx.node.hash, logged, doneMs);
  if (logged.length > 0) tx.mark('certificates were pruned');
  if (!isAll) waitForLog(tx, unlogged);
  else if (endMs === Infinity) delete turnOf(tx.node).overdueMonoMs;
  return isAll;
}

/** The writer never logs a certificate that it had pruned before the log was started. */
function waitForLog(tx: Transaction, unlogged: readonly StoredRecord[]): void {
  const turn = turnOf(tx.node);
  turn.overdueMonoMs ??= tx.now.monoMs + RETENTION_LIMITS.pruneLogWaitMs;
  if (tx.now.monoMs >= turn.overdueMonoMs) logOverdue(tx.node, unlogged);
  tx.mark('pruning waited for the issuance log');
}
