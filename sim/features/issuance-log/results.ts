// The reference model for `log-status`. It is compared with the node's view of the log and its peers,
// which the other checkers judge.

import { logOf } from '../../../core/features/issuance-log/replica.ts';
import { ANYTHING, SOME_TEXT } from '../../check/difference.ts';
import { bodyOf } from '../../check/response-body.ts';
import type { EdgeCase } from '../operator.ts';
import { type CommandModels, refused } from '../results.ts';

export const LOG_EDGE_CASES: readonly EdgeCase[] = [
  (operator, node) => operator.inTurn(node, [{ kind: 'log-status' }, { kind: 'log-status' }]),
];

export const LOG_MODELS: CommandModels = {
  'log-status': (_, { node, policy, step, response }) => {
    if (policy.log === undefined) return refused('not_enabled');
    // The node is read after the step.
    if (step.effects.some(({ kind }) => kind === 'persist')) return undefined;
    const { log, cluster } = logOf(node.node!.context) ?? {};
    if (log?.slot === undefined) return undefined;
    const body = bodyOf(response);
    const shown = (body['voters'] ?? []) as readonly { readonly votes: boolean }[];
    const voters = log.slot.votes.voters.map((id, at) => {
      const isMember = id === node.id || cluster?.membership.members.has(id) === true;
      const hasLeft = cluster?.membership.removed.has(id) || cluster?.membership.replaced.has(id);
      const isReachable = isMember && !hasLeft && cluster?.links.to(id).canCall() === true;
      const votes =
        id === node.id
          ? shown[at]?.votes === true
          : isReachable && !log.absent.has(id) && !log.forkedPeers.has(id);
      const url = cluster && isMember ? SOME_TEXT : null;
      return { node: id, url, votes, reason: votes ? null : SOME_TEXT };
    });
    const hasMajority = 2 * voters.filter(({ votes }) => votes).length > voters.length;
    const result = {
      size: log.size,
      waiting: Math.max(0, Math.min(Number(body['waiting']), log.pendingCount)),
      isCounting: log.scannedTo !== undefined,
      voters,
      requiredVoters: ANYTHING,
      stopped: hasMajority ? null : voters.length === 1 ? /only voting node/ : /majority/,
      tolerance: ANYTHING,
    };
    return { result };
  },
};
