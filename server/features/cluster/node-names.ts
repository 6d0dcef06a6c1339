// The names of the cluster's nodes, for routes and jobs.

import type { NodeNames } from '../../../core/gossip/contract.ts';
import type { OperatorSide } from '../../node/engine.ts';

/** Empty in single-node mode. */
export async function fetchNodeNames(node: OperatorSide): Promise<NodeNames> {
  const answer = node.cluster && (await node.command({ kind: 'status' }));
  return answer?.ok ? answer.value.names : {};
}
