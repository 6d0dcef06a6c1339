// What a node may say about a record that it does not have. The runtime passes the result of every
// command through `confirmAbsence`, so a command cannot forget to ask the other members.
// Invariant: a command reports a record as missing only if every member has answered a sync since.

import { peerNameAt } from '../gossip/members/names.ts';
import { type CommandErrors, type Result, withUnreachable } from './result.ts';
import type { Transaction } from './transaction.ts';

/** Returns the result, or what replaces it if a peer may have the record that it reports missing. */
export function confirmAbsence(tx: Transaction, result: Result, errors: CommandErrors): Result {
  if (result.ok || !errors.isAbsence(result)) return result;
  const isConfirmed = tx.syncBarrier('a refusal', 'all');
  const { gossip } = tx.node;
  const names = gossip ? unreachablePeers(tx).map((url) => peerNameAt(gossip.membership, url)) : [];
  const doubtful = withUnreachable(result, names);
  // A listed peer that was never a member may never become one, so it holds up no answer.
  return isConfirmed ? doubtful : errors.unconfirmed(doubtful);
}

/**
 * The URLs of the nodes that may have records that this one is missing: the members that are down or
 * have missed the task's sync barrier, and the listed peers that have never answered.
 */
export function unreachablePeers({ node: { gossip }, memory }: Transaction): readonly string[] {
  if (gossip === undefined) return [];
  const { membership, links } = gossip;
  const { barrier, startedMonoMs } = memory;
  if (barrier === 'all') return membership.unknownUrls;
  const silent = membership.peers.filter((peer) => {
    const link = links.to(peer);
    const { responseMonoMs = -Infinity } = link.history;
    return !link.isUp() || (barrier !== undefined && responseMonoMs < startedMonoMs);
  });
  // If all have responded, any of them may have had more to send.
  const missed = silent.length === 0 && barrier !== undefined ? membership.peers : silent;
  return [...missed.map((peer) => membership.urlOf(peer)), ...membership.unknownUrls];
}
