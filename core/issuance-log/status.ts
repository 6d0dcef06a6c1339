// How the issuance log stands, for operators: how long it is here, who votes on what comes next, and
// whether it goes on, with the reason in words if it does not.
// Invariant: looking changes nothing. Never here: what was signed, which the database says.

import type { Context, Transaction } from '../contract/akamu.ts';
import type { Result } from '../runtime/result.ts';
import { done, refusal } from '../runtime/result.ts';
import { FORMAT } from './format.ts';
import type { IssuanceLog } from './issuance-log.ts';
import type { LogReplica } from './replica.ts';
import { logOf } from './replica.ts';
import { placeKey } from './rows.ts';
import { isBeyondRecall } from './vote-file.ts';
import { remembers } from './votes.ts';

/** A node that decides with others what comes next in the log. */
export interface Voter {
  readonly node: string;
  /** Null where no member has this id. */
  readonly url: string | null;
  /** Whether its vote can be had now; if not, why. */
  readonly votes: boolean;
  readonly reason: string | null;
}

/** As `log-status` is answered. */
export interface LogStatus {
  /** How many entries the log has here. */
  readonly size: number;
  /** Certificates that this node knows, and the log has yet to take in. */
  readonly waiting: number;
  /** It has yet to look through what was issued before it started. */
  readonly isCounting: boolean;
  readonly voters: readonly Voter[];
  /** Why the log does not grow; null: it does as soon as something waits for it. */
  readonly stopped: string | null;
}

const LOST = 'its database or its log-votes file is out of date';

export function logStatus(tx: Transaction): Result<LogStatus> {
  const [keeper, { unready }] = [logOf(tx.node), tx];
  if (keeper === undefined)
    return refusal('not_enabled', 'the issuance log is not enabled', 'set [mtc] enabled = true');
  const { log } = keeper;
  if (log.durable === undefined)
    return refusal('unavailable', 'this node is starting', 'retry in a moment');
  const waiting = countWaiting(tx, log);
  const voters = log.slot!.votes.voters.map((node) => voterOf(keeper, node, unready));
  return done({
    size: log.size,
    waiting,
    isCounting: log.walkedTo !== undefined,
    stopped: reasonToStop(voters),
    voters,
  });
}

/** Why the log does not grow, as far as can be said without reading; undefined: it does, or there is none. */
export function stoppedLog(node: Context): string | undefined {
  const [keeper, { unready }] = [logOf(node), node];
  if (keeper?.log.durable === undefined) return undefined;
  const { voters } = keeper.log.slot!.votes;
  return reasonToStop(voters.map((node) => voterOf(keeper, node, unready))) ?? undefined;
}

/** What came twice counts as waiting until the log is looked at again; so the first ones are. */
function countWaiting(tx: Transaction, log: IssuanceLog): number {
  const { backlog, orders, policy } = log;
  const first = [...orders.first(FORMAT.tileWidth), ...backlog.first(FORMAT.tileWidth)];
  const places = first.map((name) => placeKey(policy.id, name));
  tx.need(places);
  const known = places.filter(({ kind, id }) => tx.get(kind, id) !== undefined);
  return log.lacking - known.length;
}

function voterOf(
  { log, node: self, cluster }: LogReplica,
  node: string,
  unready: string | undefined,
): Voter {
  const { membership, rounds } = cluster ?? {};
  const isKnown = node === self || membership?.members.has(node) === true;
  const url = node === self ? membership?.self.url : isKnown && membership?.urlOf(node);
  let reason: string | null = null;
  if (node === self) {
    const { votes } = log.slot!;
    if (unready !== undefined) reason = `it is not ready: ${unready}`;
    else if (!remembers(votes)) {
      reason = isBeyondRecall(log.durable!)
        ? LOST
        : 'it is recovering its earlier votes from the other nodes';
    }
  } else if (membership === undefined) reason = LOST;
  else if (membership.removed.has(node)) reason = 'it was removed from the cluster';
  else if (!isKnown) reason = 'it has not been contacted yet';
  else if (log.strangers.has(node)) reason = 'it has conflicting log entries';
  else if (rounds?.isReachable(node) !== true) reason = 'it is unreachable';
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
