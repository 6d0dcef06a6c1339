// Feature gates as a running node sees them (core/gossip/gates.ts).
// Invariant: a single node has every feature.

import type { Context } from '../../contract/akamu.ts';
import { type Gate, gateOf } from '../../gossip/gates.ts';
import type { Feature } from '../../gossip/protocol.ts';

export function featureGate({ gossip }: Context, feature: Feature): Gate {
  if (gossip === undefined) return { feature, enabled: true, waitsFor: [] };
  return gateOf(gossip.membership, feature);
}
