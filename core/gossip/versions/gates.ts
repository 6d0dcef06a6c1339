// Feature gates: whether a peer, or the whole cluster, supports a feature.
// Invariant: a gate first opens when some ready node has accounted for every member and every URL in
// its configuration. That is announced, so from then on only a member that is known to lack the
// feature closes it, on any node and across restarts. So ask before each use.

import type { MembershipView } from '../members/membership.ts';
import { FEATURES, type Feature } from './protocol.ts';

export interface Gate {
  readonly feature: Feature;
  readonly enabled: boolean;
  /**
   * The IDs of members without support. Before the first opening, also those of members that have
   * announced nothing, and configured URLs whose node is unknown.
   */
  readonly waitsFor: readonly string[];
}

/** For a message between two nodes: whether this one has announced support. */
export function supports(membership: MembershipView, node: string, feature: Feature): boolean {
  return membership.announcements.of(node).protocol >= FEATURES[feature];
}

/** For anything that is replicated: whether the whole cluster supports it. */
function gateOf(membership: MembershipView, feature: Feature): Gate {
  const { self, present, announcements, isLoaded } = membership;
  const hasOpened = announcements.own.opened >= FEATURES[feature];
  const unsupported = [self, ...present]
    .map(({ node }) => node)
    .filter((node) => !supports(membership, node, feature))
    .sort();
  const waitsFor = hasOpened
    ? unsupported.filter((node) => announcements.has(node))
    : [...unsupported, ...membership.unknownUrls];
  return { feature, enabled: isLoaded && hasOpened && waitsFor.length === 0, waitsFor };
}

/** The gate as a running node sees it. A single node has every feature. */
export function featureGate(
  { gossip }: { readonly gossip: { readonly membership: MembershipView } | undefined },
  feature: Feature,
): Gate {
  return gossip ? gateOf(gossip.membership, feature) : { feature, enabled: true, waitsFor: [] };
}

export function allGates(membership: MembershipView): readonly Gate[] {
  const features = Object.keys(FEATURES) as Feature[];
  return features.map((feature) => gateOf(membership, feature));
}

/**
 * The protocol version whose gates can now open for the first time, if any. Only a ready node may
 * open them, because a new or restored one may not know all members.
 */
export function firstOpening(membership: MembershipView): number | undefined {
  const { announcements } = membership;
  const { protocol, opened } = announcements.own;
  if (opened >= protocol) return undefined;
  const versions = membership.present.map(({ node }) => announcements.of(node).protocol);
  const common = Math.min(protocol, ...versions);
  return common > opened && membership.unknownUrls.length === 0 ? common : undefined;
}
