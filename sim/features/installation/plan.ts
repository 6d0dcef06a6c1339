// Plans the loss of a single node's database, late in the run. The node comes back under another host
// name, so it holds its journal until an operator applies it. In a cluster, peers usually supply the
// withdrawals first.

import type { JsonObject } from '../../../core/lib/json.ts';
import { MS, SECOND } from '../../lib/clock.ts';
import type { Decision, Planner } from '../../plan/plan.ts';

const BEFORE_END_SECS = 8;

export const planLostDatabase: Planner = (_, options) => {
  const { nodes, clients, journal, hostChanges, emptiesPerHour, safetySecs } = options;
  const isOff = [clients, journal, hostChanges, emptiesPerHour].includes(0);
  if (isOff || nodes > 1 || safetySecs < 2 * BEFORE_END_SECS) return [];
  const atUs = (safetySecs - BEFORE_END_SECS) * SECOND;
  const flow = (afterMs: number, operation: string, members: JsonObject = {}): Decision => {
    return { kind: 'client', atUs: atUs + afterMs * MS, client: 0, operation, with: members };
  };
  return [
    flow(-6000, 'revoke', { by: 'key' }),
    flow(-5000, 'deactivate-account'),
    { kind: 'empty', atUs, node: 0, downUs: 100 * MS, host: 'renamed' },
    flow(300, 'follow-up', { node: 0 }),
    flow(7000, 'follow-up', { node: 0 }),
  ];
};
