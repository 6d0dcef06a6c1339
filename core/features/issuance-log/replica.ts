// This node's replica of the issuance log, which exists while the policy asks for one.

import type { Gossip } from '../../gossip/gossip.ts';
import { slot } from '../../runtime/context.ts';
import type { Context } from './app.ts';
import { IssuanceLog } from './issuance-log.ts';

export interface LogReplica {
  readonly log: IssuanceLog;
  readonly node: string;
  /** Undefined in single-node mode. */
  readonly cluster: Gossip | undefined;
}

const stateOf = slot((node: Context) => ({ replica: created(node) }));

export function logOf(node: Context): LogReplica | undefined {
  return stateOf(node).replica;
}

/** A new policy may start a log, end it, or replace it with another. */
export function followPolicy(node: Context): void {
  const state = stateOf(node);
  const { log: policy } = node.policy;
  if (policy !== undefined && state.replica?.log.policy.id === policy.id) {
    state.replica.log.policy = policy;
    return;
  }
  state.replica = created(node);
  // Orders may have been waiting for it.
  state.replica?.log.orders.leaveOut();
}

function created({ policy, options, gossip }: Context): LogReplica | undefined {
  return policy.log && { log: new IssuanceLog(policy.log), node: options.node, cluster: gossip };
}
