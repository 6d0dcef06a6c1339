// Whether the log would survive the loss of another node. `akamu ready --wait` waits for this, so
// that an operator can take down the next node. Readiness itself must not depend on it: all nodes
// share the log, so a stall would take them all out of service.
// Invariant: a peer counts only if it has responded to this process, and the state is `settling`
// only for as long as it can improve without an operator.

import { FORMAT } from './format.ts';
import type { LogReplica } from './replica.ts';
import { isUnrecoverable } from './vote-file.ts';
import { awaitsResponses, haveVotersChanged, liveReplicas } from './voters.ts';
import { hasAllVotes } from './votes.ts';

export type FaultTolerance =
  /** The voters can lose one more node, or there are only one or two, and none is missing. */
  | { readonly state: 'full' }
  /** `isDownloading`: this node is far behind, so the wait may be long. */
  | { readonly state: 'settling'; readonly awaited: string; readonly isDownloading?: boolean }
  /** The log is stalled, or would be without one more node. */
  | { readonly state: 'degraded' }
  /** One of two voters was rebuilt, and the log is stalled until an operator removes it. */
  | { readonly state: 'blocked'; readonly voter: string };

/** Only valid once the votes are loaded. */
export function faultTolerance(replica: LogReplica): FaultTolerance {
  const { log, node } = replica;
  const { votes } = log.slot!;
  const { voters } = votes;
  const live = liveReplicas(replica);
  // Until this node has caught up, the voters that it knows may have been replaced long ago.
  const size = Math.max(log.size, ...live.map((peer) => log.replicas.get(peer)!.size));
  if (size > log.size) {
    const isDownloading = log.maxPeerSize - log.size > FORMAT.tileWidth;
    return { state: 'settling', awaited: `its entries (${log.size} of ${size})`, isDownloading };
  }
  const voting = voters.filter((voter) => {
    if (voter === node) return hasAllVotes(votes);
    return live.includes(voter) && !log.replicas.get(voter)!.hasLostVotes;
  });
  if (2 * (voting.length - 1) > voters.length) return { state: 'full' };
  const awaited = awaitedStep(replica, voting);
  if (awaited !== undefined) return { state: 'settling', awaited };
  const [missing, ...more] = voters.filter((voter) => !voting.includes(voter));
  if (voters.length === 2 && more.length === 0 && missing && wasRebuilt(replica, missing))
    return { state: 'blocked', voter: missing };
  const isComplete = voting.length === voters.length && voters.includes(node);
  return { state: isComplete ? 'full' : 'degraded' };
}

/** Whether another node, which may be this one, has taken over a voter's URL. */
function wasRebuilt({ node, cluster }: LogReplica, voter: string): boolean {
  if (cluster === undefined || voter === node) return false;
  const { membership } = cluster;
  const hasSuccessor =
    membership.replaced.has(voter) || membership.successorOf(voter) !== undefined;
  return hasSuccessor || membership.urlOf(voter) === membership.self.url;
}

/** The next step that needs no operator, if any. `voting`: the voters that can vote. */
function awaitedStep(replica: LogReplica, voting: readonly string[]): string | undefined {
  const { log, node, cluster } = replica;
  if (cluster === undefined) return undefined;
  if (awaitsResponses(replica)) return 'responses from the other nodes';
  const { voters } = log.slot!.votes;
  const [missing, ...more] = voters.filter((voter) => !voting.includes(voter));
  const isOnlyOneMissing = missing !== undefined && more.length === 0;
  if (isOnlyOneMissing && missing === node && !isUnrecoverable(log.durable!))
    return "this node's earlier votes";
  const isLastOfTwo =
    voters.length === 2 && isOnlyOneMissing && cluster.membership.removed.has(missing);
  if (2 * voting.length <= voters.length && !isLastOfTwo) return undefined;
  if (voters.includes(node)) return haveVotersChanged(replica) ? 'a change of voters' : undefined;
  // The voters add only a node that they can call.
  const isCallable = voting.some((voter) => !cluster.links.to(voter).history.isIncomingReversed);
  return isCallable ? 'this node to become a voter' : undefined;
}
