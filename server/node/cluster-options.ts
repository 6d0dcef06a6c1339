// From configuration and CA to what the core, the channel and the keys of a node go by.
// Invariant: what all nodes of a cluster must have in common follows from the CA key and from
// nothing else.

import type { DigestKey } from '../../core/crdt/digest.ts';
import type { DeltaLimits } from '../../core/crdt/serve.ts';
import type { NodeDescriptor } from '../../core/gossip/descriptor.ts';
import { assert } from '../../core/lib/assert.ts';
import type { ClusterOptions as GossipOptions } from '../../core/runtime/contract.ts';
import type { ChannelLimits } from '../../io/channel/channel.ts';
import type { Config, GossipConfig } from '../../io/config/index.ts';
import { parseListenAddress, urlOf } from '../../io/config/setting/address.ts';
import { readDescriptor } from '../../io/identity/descriptor.ts';
import type { CertificateAuthority } from '../ca/ca.ts';
import { GOSSIP_PATHS } from '../peer/paths.ts';

/**
 * A page: large enough that a new node is in sync soon, small enough that merging one leaves ACME
 * requests waiting for some milliseconds only (`npm run bench -- join` shows it).
 */
export const PAGE: DeltaLimits = { records: 500, bytes: 512 * 1024 };
/** A page for a new node, while no client waits: what each message costs is paid less often. */
const BULK_PAGE: DeltaLimits = { records: 2_000, bytes: 2 * 1024 * 1024 };
/** What a sealed body may grow to when it is opened: a page and a push, and room. */
const INFLATED_BYTES = 64 * 1024 * 1024;

/** Where other nodes find this one's admin listener. */
export function advertisedUrl({ gossip, admin }: Config, hostname: string): string {
  if (gossip?.advertiseUrl !== undefined) return gossip.advertiseUrl;
  const address = parseListenAddress(gossip?.listenAddr ?? admin.listenAddr);
  assert(address?.kind === 'tcp', 'the configuration refuses a cluster on a Unix socket');
  return urlOf(address, hostname);
}

/** The names by which operators may call this host, beside its addresses. */
export function ownNames({ baseUrl, gossip, admin }: Config, hostname: string): readonly string[] {
  const address = parseListenAddress(admin.listenAddr);
  const urls = [baseUrl, ...(gossip?.advertiseUrl === undefined ? [] : [gossip.advertiseUrl])];
  const hosts = urls.map((url) => new URL(url).hostname);
  return [...hosts, hostname.toLowerCase(), ...(address?.kind === 'tcp' ? [address.host] : [])];
}

export function gossipOptions(
  config: GossipConfig,
  authority: CertificateAuthority,
  self: NodeDescriptor,
): GossipOptions {
  return {
    self,
    peers: config.peers,
    isGenuine: (descriptor) => !('fault' in readDescriptor(descriptor)),
    intervalMs: config.intervalSecs * 1000,
    fanOut: config.fanOut,
    page: PAGE,
    bulkPage: BULK_PAGE,
    ownershipTtlMs: config.ownershipTtlSecs * 1000,
    tombstoneTtlMs: config.tombstoneTtlSecs * 1000,
    clockToleranceMs: config.clockSkewToleranceSecs * 1000,
    digestKey: digestKey(authority),
  };
}

export function channelLimits(config: GossipConfig): ChannelLimits {
  return {
    skewToleranceMs: config.clockSkewToleranceSecs * 1000,
    maxAgeMs: config.gossipEnvelopeMaxAgeSecs * 1000,
    sealedBytes: GOSSIP_PATHS.sync.maxBytes,
    inflatedBytes: INFLATED_BYTES,
  };
}

/** Under which all nodes of a cluster compare what they hold. */
export function digestKey(authority: CertificateAuthority): DigestKey {
  const view = new DataView(authority.deriveSecret('cluster state digest').slice().buffer);
  return [view.getUint32(0), view.getUint32(4), view.getUint32(8), view.getUint32(12)];
}
