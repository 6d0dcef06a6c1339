// The issuance log's status for operators: its size on this node, its voters, and why it is
// stalled, if it is. Checkpoints are read from the database instead.
// Invariant: reading the status changes nothing.

import type { Wait } from '../../runtime/module.ts';
import { done, type Result, refusal } from '../../runtime/result.ts';
import type { Context, Transaction } from './app.ts';
import { type FaultTolerance, faultTolerance } from './fault-tolerance.ts';
import { FORMAT } from './format.ts';
import type { IssuanceLog } from './issuance-log.ts';
import { LOG_LIMITS } from './limits.ts';
import { growthKey } from './paxos-step.ts';
import { type LogReplica, logOf } from './replica.ts';
import { indexKey } from './rows.ts';
import { isUnrecoverable } from './vote-file.ts';
import { requiredVoters } from './voters.ts';
import { hasAllVotes } from './votes.ts';

/** A node that votes on the next batch. */
export interface Voter {
  readonly node: string;
  /** Null if no member has this id. */
  readonly url: string | null;
  /** Whether it can vote now, and if not, why. */
  readonly votes: boolean;
  readonly reason: string | null;
}

/** The result of `log-status`. */
export interface LogStatus {
  /** The number of entries in this replica. */
  readonly size: number;
  /** Certificates that this node knows of and that are not logged yet. */
  readonly waiting: number;
  /** The scan of certificates from before startup is still running. */
  readonly isCounting: boolean;
  readonly voters: readonly Voter[];
  /** The IDs of those whose removal would end the log permanently. */
  readonly requiredVoters: readonly string[];
  /** Why the log is stalled; null if it is not. */
  readonly stopped: string | null;
  readonly tolerance: FaultTolerance;
}

const LOST = 'its database or its log-votes file is out of date';

export function logStatus(tx: Transaction): Result<LogStatus> | Wait {
  const logReplica = logOf(tx.node);
  const { unready } = tx;
  if (logReplica === undefined)
    return refusal('not_enabled', 'the issuance log is not enabled', 'set [mtc] enabled = true');
  const { log } = logReplica;
  // A log that was just enabled is still loading its votes.
  if (log.durable === undefined) return { key: growthKey(log), ms: LOG_LIMITS.logPauseMs };
  const waiting = countWaiting(tx, log);
  const voters = log.slot!.votes.voters.map((node) => voterOf(logReplica, node, unready));
  return done({
    size: log.size,
    waiting,
    isCounting: log.scannedTo !== undefined,
    stopped: reasonToStop(voters),
    voters,
    requiredVoters: requiredVoters(logReplica),
    tolerance: faultTolerance(logReplica),
  });
}

/** Why the log is stalled, judging without a database read; undefined if it is not. */
export function stoppedLog(node: Context): string | undefined {
  const logReplica = logOf(node);
  const { unready } = node;
  if (logReplica?.log.durable === undefined) return undefined;
  const { voters } = logReplica.log.slot!.votes;
  return reasonToStop(voters.map((node) => voterOf(logReplica, node, unready))) ?? undefined;
}

/** The backlog can contain entries that are already logged, so check the first ones. */
function countWaiting(tx: Transaction, log: IssuanceLog): number {
  const { backlog, orders, policy } = log;
  const first = [...orders.first(FORMAT.tileWidth), ...backlog.first(FORMAT.tileWidth)];
  const indexKeys = first.map((name) => indexKey(policy.id, name));
  tx.need(indexKeys);
  const known = indexKeys.filter(({ kind, id }) => tx.get(kind, id) !== undefined);
  return log.pendingCount - known.length;
}

function voterOf(
  { log, node: self, cluster }: LogReplica,
  node: string,
  unready: string | undefined,
): Voter {
  const { membership, links } = cluster ?? {};
  const isKnown = node === self || membership?.members.has(node) === true;
  const url = node === self ? membership?.self.url : isKnown && membership?.urlOf(node);
  let reason: string | null = null;
  if (node === self) {
    const { votes } = log.slot!;
    if (unready !== undefined) reason = `it is not ready: ${unready}`;
    else if (!hasAllVotes(votes)) {
      reason = isUnrecoverable(log.durable!)
        ? LOST
        : 'it is recovering its earlier votes from the other nodes';
    }
  } else if (membership === undefined) reason = LOST;
  else if (membership.removed.has(node)) reason = 'it was removed from the cluster';
  else if (membership.replaced.has(node)) reason = 'it was replaced by a new node';
  else if (!isKnown) reason = 'it has not been contacted yet';
  else if (log.forkedPeers.has(node)) reason = 'it has conflicting log entries';
  else if (links?.to(node).canCall() !== true) reason = 'it is unreachable';
  else if (log.absent.has(node)) reason = 'it has no issuance log, or a different one';
  return { node, url: url || null, votes: reason === null, reason };
}

function reasonToStop(voters: readonly Voter[]): string | null {
  const present = voters.filter(({ votes }) => votes).length;
  if (present * 2 > voters.length) return null;
  const [only, ...more] = voters;
  if (more.length === 0) return `the only voting node cannot vote: ${only!.reason}`;
  return `a majority of the ${voters.length} voting nodes is required, but only ${present} can vote`;
}
