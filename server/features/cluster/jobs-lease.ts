// Tries to take or renew the lease whose holder runs the cluster-wide jobs.

import type { OperatorSide } from '../../node/engine.ts';

export async function holdsJobsLease(node: OperatorSide): Promise<boolean> {
  // Like any unready node, it lets the lease expire. Its clock would hold up the cluster's recalls.
  if (node.cluster?.calls.clockError !== undefined) return false;
  const answer = await node.command({ kind: 'take-duty' });
  return answer?.ok === true && answer.value.isOurs;
}
