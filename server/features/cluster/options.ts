// Derives the options for gossip, the peer channel and node keys from the configuration.
// Invariant: everything that the nodes of a cluster must share is derived from the cluster secret.

import type { DigestKey } from '../../../core/crdt/digest.ts';
import type { DeltaLimits } from '../../../core/crdt/serve.ts';
import type { Fingerprints } from '../../../core/gossip/contract.ts';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { assert } from '../../../core/lib/assert.ts';
import type { AttestationRoots } from '../../../core/lib/attestation.ts';
import type { ClusterOptions as GossipOptions } from '../../../core/runtime/contract.ts';
import type { ChannelLimits } from '../../../io/peer/channel/channel.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { readDescriptor } from '../../../io/peer/identity/descriptor.ts';
import { GOSSIP_PATHS } from '../../../io/peer/paths.ts';
import type { Config } from '../../config/config.ts';
import { fingerprints } from '../../config/fingerprints.ts';
import type { GossipConfig } from '../../config/node/gossip.ts';
import { ownUrl } from '../../config/peer-address.ts';

/**
 * The size of a delta: large enough that a new node syncs quickly, small enough that merging one
 * delays ACME requests by only a few milliseconds (see `npm run bench -- join`).
 */
export const PAGE: DeltaLimits = { records: 500, bytes: 512 * 1024 };
/** Larger deltas for a new node, which has no clients yet, to cut the per-message overhead. */
const BULK_PAGE: DeltaLimits = { records: 2_000, bytes: 2 * 1024 * 1024 };
/** The maximum size of a decompressed message: a delta and a push, plus headroom. */
const INFLATED_BYTES = 64 * 1024 * 1024;

export function advertisedUrl(config: Config, hostname: string): string {
  const url = ownUrl(config, hostname);
  assert(url !== undefined, 'a cluster node must listen on TCP or advertise a URL');
  return url;
}

export function gossipOptions(
  config: GossipConfig,
  secret: ClusterSecret,
  self: NodeDescriptor,
): GossipOptions {
  return {
    self,
    peers: config.peers,
    discovery: config.discovery,
    isInvited: config.existingCluster,
    isGenuine: (descriptor) => !('error' in readDescriptor(descriptor)),
    intervalMs: config.intervalSecs * 1000,
    fanOut: config.fanOut,
    durability: config.durability,
    page: PAGE,
    bulkPage: BULK_PAGE,
    ownershipTtlMs: config.ownershipTtlSecs * 1000,
    tombstoneTtlMs: config.tombstoneTtlSecs * 1000,
    digestKey: digestKey(secret),
  };
}

export function channelLimits(config: GossipConfig): ChannelLimits {
  const maxAgeSecs = config.gossipEnvelopeMaxAgeSecs;
  return {
    skewToleranceMs: config.clockSkewToleranceSecs * 1000,
    maxAgeMs: maxAgeSecs === undefined ? undefined : maxAgeSecs * 1000,
    sealedBytes: GOSSIP_PATHS.sync.maxBytes,
    inflatedBytes: INFLATED_BYTES,
  };
}

/** The fingerprints of the shared settings. `roots` are the contents of the attestation files. */
export function sharedFingerprints(
  config: Config,
  roots: AttestationRoots | undefined,
  secret: ClusterSecret,
): Fingerprints {
  const { apple: appleRoots = [], step: stepRoots = [], tpm: tpmRoots = [] } = roots ?? {};
  const attestation = { ...config.attestation, appleRoots, stepRoots, tpmRoots };
  return fingerprints({ ...config, attestation }, secret.key('shared settings'));
}

/** The key of the digests with which nodes compare their state. */
export function digestKey(secret: ClusterSecret): DigestKey {
  const view = new DataView(secret.key('digest').buffer);
  return [view.getUint32(0), view.getUint32(4), view.getUint32(8), view.getUint32(12)];
}
