// Keeps the log's voters in step with the cluster's members. Only a batch can change them, so such
// a batch does not wait for the checkpoint interval, and neither does the recovery of lost votes.
// Invariant: this only decides when to write, and whom to propose. Safety is in write-slot.ts.

import type { LogReplica } from './replica.ts';
import { isUnrecoverable } from './vote-file.ts';
import { hasAllVotes } from './votes.ts';

/** The other members that have not been removed. */
export function peersOf({ cluster }: LogReplica): readonly string[] {
  if (cluster === undefined) return [];
  const { members, removed } = cluster.membership;
  return [...members.keys()].filter((member) => !removed.has(member));
}

/** This node, and the members that are already voters or are known to have a log replica. */
export function nextVoters(replica: LogReplica): readonly string[] {
  const { replicas, slot } = replica.log;
  const peers = peersOf(replica).filter((peer) => {
    return replicas.has(peer) || slot!.votes.voters.includes(peer);
  });
  return [replica.node, ...peers].sort();
}

export function haveVotersChanged(replica: LogReplica): boolean {
  const { voters } = replica.log.slot!.votes;
  const next = nextVoters(replica);
  return voters.length !== next.length || !voters.every((voter) => next.includes(voter));
}

/** Whether the log tolerates fewer failures than it could, until this node acts. */
export function isWriteUrgent(replica: LogReplica): boolean {
  const { log, node } = replica;
  const { votes } = log.slot!;
  if (!votes.voters.includes(node)) return false;
  return hasAllVotes(votes) ? haveVotersChanged(replica) : !isUnrecoverable(log.durable!);
}

/** The voters that have not been removed from the cluster. */
export function remainingVoters({ log, cluster }: LogReplica): readonly string[] {
  return log.slot!.votes.voters.filter((voter) => !cluster?.membership.removed.has(voter));
}

/**
 * Whether there are two voters and the other one was removed from the cluster. A replacement is not
 * enough: no majority backs this step, so if each voter replaced the other, the log would fork.
 */
export function isLeftAlone({ log, node, cluster }: LogReplica): boolean {
  const { voters } = log.slot!.votes;
  const [other, ...more] = voters.filter((voter) => voter !== node);
  const isOne = voters.length === 2 && more.length === 0;
  return isOne && cluster?.membership.removed.has(other!) === true;
}

/** The voters whose removal would end the log permanently. */
export function requiredVoters(replica: LogReplica): readonly string[] {
  const { length } = replica.log.slot!.votes.voters;
  const needed = length === 2 ? 1 : Math.floor(length / 2) + 1;
  const remaining = remainingVoters(replica);
  return remaining.length === needed ? remaining : [];
}
