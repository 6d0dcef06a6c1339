// Leaves the passing effects of a restart out of the cluster's findings. `akamu cluster status`
// still shows them.
// Invariant: each grace period is bounded, and a member that stops responding without having
// announced a shutdown gets none.

import { LIMITS } from '../../../core/lib/limits.ts';
import type { Restart, Restarts } from '../../../io/peer/restarts.ts';
import type { ClusterStatus, MemberStatus } from './schemas.ts';
import { isSyncOverdue, rotationMs, type SyncSchedule } from './sync-overdue.ts';

/** How long a member may be away after it has announced a shutdown. */
export const SHUTDOWN_GRACE_MS = 30_000;

/** The status in which restarting members count as reachable, and their new links as two-way. */
export function withRestartGrace(
  status: ClusterStatus,
  restarts: Pick<Restarts, 'of'>,
  schedule: SyncSchedule,
): ClusterStatus {
  const peers = status.members.length;
  // A sync goes in reverse until a direct call is due and succeeds, and only the next one shows that.
  const settleMs = LIMITS.directSyncMs + 2 * rotationMs(peers, schedule);
  const members = status.members.map((member): MemberStatus => {
    const restart = restarts.of(member.node);
    const { lastExchangeMs, blocked, reachable } = member;
    const hasResponded = lastExchangeMs !== null && lastExchangeMs < restart.sinceStartMs;
    // A member that restarts again and again, but never responds, is down.
    const wasUp =
      lastExchangeMs !== null &&
      !isSyncOverdue(lastExchangeMs - SHUTDOWN_GRACE_MS, peers, schedule);
    if (wasUp && isAway(restart, hasResponded))
      return { ...member, reachable: true, blocked: null, syncOverdue: false };
    if (restart.sinceStartMs >= settleMs) return member;
    if (blocked) return { ...member, reachable: reachable || hasResponded, blocked: null };
    // A node can get ready while its first sync with a member is still in flight.
    const isUntried = reachable === null && status.reasons[member.url] === undefined;
    // A rebuilt node's former identity is about to be recorded as replaced.
    return isUntried || member.url === status.url ? { ...member, reachable: true } : member;
  });
  return { ...status, members };
}

/** The grace period ends early once the member's next process has responded. */
function isAway({ sinceStartMs, sinceStopMs }: Restart, hasResponded: boolean): boolean {
  const isBack = sinceStartMs < sinceStopMs && hasResponded;
  return sinceStopMs < SHUTDOWN_GRACE_MS && !isBack;
}
