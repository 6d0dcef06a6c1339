// Feature gates as a handler sees them (core/gossip/gates.ts).
// Invariant: a single node has every feature.

import type { Transaction } from '../contract/akamu.ts';
import { type Gate, gateOf } from '../gossip/gates.ts';
import type { Feature } from '../gossip/protocol.ts';

export function featureGate({ node, unready }: Transaction, feature: Feature): Gate {
  if (node.gossip === undefined) return { feature, enabled: true, waitsFor: [] };
  return gateOf(node.gossip.membership, unready === undefined, feature);
}
