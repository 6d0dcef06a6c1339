// The refusals that operators' commands share.

import { type Refusal, refusal } from '../../runtime/result.ts';

/** The error for an object that this node lacks and an unreachable node may have. */
export function peersUnreachable(error: string): Refusal {
  const next = { fix: 'retry, or check the nodes with', command: 'akamu cluster status' };
  return refusal('peers_unreachable', `${error}, and some nodes are unreachable`, next);
}
