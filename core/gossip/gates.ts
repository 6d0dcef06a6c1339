// Feature gates: whether a peer, or the whole cluster, supports a feature.
// Invariant: a gate fails closed. It stays closed for a node whose version is unknown, and closes
// again when an older node joins or a member is downgraded. So ask before each use.

import type { MembershipView } from './membership.ts';
import { FEATURES, type Feature } from './protocol.ts';

export interface Gate {
  readonly feature: Feature;
  readonly enabled: boolean;
  /** The IDs of members without support, and configured URLs whose node is not known yet. */
  readonly waitsFor: readonly string[];
}

/** For a message between two nodes: whether this one has announced support. */
export function supports(membership: MembershipView, node: string, feature: Feature): boolean {
  return membership.announcements.of(node).protocol >= FEATURES[feature];
}

/**
 * For anything that is replicated: whether every member has announced support. Until it is ready,
 * a new or restored node may not know all members.
 */
export function gateOf(membership: MembershipView, isReady: boolean, feature: Feature): Gate {
  const { self, present, unidentified } = membership;
  const nodes = [self, ...present].map(({ node }) => node);
  const urls = new Set(present.flatMap(({ node, url }) => [url, membership.urlOf(node)]));
  const waitsFor = [
    ...nodes.filter((node) => !supports(membership, node, feature)).sort(),
    ...unidentified.filter((url) => url !== self.url && !urls.has(url)),
  ];
  const enabled = isReady && waitsFor.length === 0;
  return { feature, enabled, waitsFor };
}

export function allGates(membership: MembershipView, isReady: boolean): readonly Gate[] {
  const features = Object.keys(FEATURES) as Feature[];
  return features.map((feature) => gateOf(membership, isReady, feature));
}
