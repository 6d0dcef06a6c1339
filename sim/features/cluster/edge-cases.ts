// The cluster's commands that every node must refuse, and those that random operators rarely send.

import { MAX_SECRET_ROTATIONS } from '../../../core/features/cluster/rekey.ts';
import { type EdgeCase, invalid } from '../operator.ts';
import { expectRefusal, refused } from '../results.ts';

const STRANGER = 'stranger';

export const CLUSTER_EDGE_CASES: readonly EdgeCase[] = [
  invalid(
    { kind: 'rekey', fingerprint: 'x', generation: MAX_SECRET_ROTATIONS + 1, shares: {} },
    'conflict',
  ),
  invalid(
    { kind: 'rekey', fingerprint: 'x', generation: 1, shares: { [STRANGER]: 'x' } },
    'conflict',
  ),
  (operator, node) => {
    const { secret } = operator.world.nodes[node]!;
    operator.command(node, { kind: 'remove', node: STRANGER });
    operator.command(node, { kind: 'rekey-progress', fingerprint: secret!.current });
    operator.command(node, { kind: 'confirm-clock', timeMs: 0 });
  },
  (operator, node) =>
    operator.inTurn(node, [{ kind: 'sync' }, { kind: 'status' }, { kind: 'status' }]),
  (operator, node) => {
    const self = operator.world.nodes[node]!.node?.context.gossip?.membership.self;
    if (self === undefined) return;
    const command = { kind: 'register', descriptor: { ...self, node: '' } } as const;
    expectRefusal(command, (_, answered) => {
      const { isStopped, isRemoved } = answered.node.node!.context.gossip!.membership;
      return refused('conflict', '.', isStopped && !isRemoved ? { isDuplicate: true } : {});
    });
    operator.command(node, command);
  },
];
