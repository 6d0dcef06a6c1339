// Long polling. A poll of work in progress is held, so that its client gets the result sooner. But a
// crash resets a held poll, and few clients repeat one, although another node could answer it.
// Invariant: a node that has peers holds a poll only if a result is near.

import type { Draft } from '../../crdt/record.ts';
import { noteAwaited } from '../../runtime/leases.ts';
import type { Transaction } from './app.ts';
import { ACME_LIMITS } from './limits.ts';
import { type Outcome, waitFor } from './web/answer.ts';

/**
 * The wait for a poll of this record; undefined if it is answered now. A result is near if the holder
 * is unreachable, so that this node assists, or if the holder's attempt is about to begin or has just
 * begun. `pauseMs`: the time from the holder's last write of its lease to that attempt.
 */
export function holdPoll(tx: Transaction, record: Draft, pauseMs = 0): Outcome | undefined {
  const needsAssist = noteAwaited(tx, record);
  if (tx.memory.waited) return undefined;
  const { gossip, leases } = tx.node;
  const holdMs = ACME_LIMITS.longPollMs;
  const wait = (ms: number) => waitFor(record.kind, record.id, Math.min(ms, holdMs));
  if (needsAssist || !gossip?.membership.peers.length) return wait(holdMs);
  const runningMs = leases!.ageMs(record, tx.now.monoMs) - pauseMs;
  // Twice as long as one poll, because certbot sleeps for a second before its first.
  const leftMs = 2 * holdMs - runningMs;
  return runningMs >= -holdMs && leftMs > 0 ? wait(leftMs) : undefined;
}

/**
 * The Retry-After for a poll, given the seconds until the next result. certbot stops after 30 polls, so
 * one that was not held for its second adds that to the pause.
 */
export function pollPauseSecs(tx: Transaction, secs: number): number {
  return tx.memory.waited ? secs : secs + 1;
}
