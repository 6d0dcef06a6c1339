// Sets up a node's cluster membership from its database: its keys, the encrypted channel, the
// client for calling peers, and the core's gossip options. Invariant: keys are durable before any
// peer sees them, and belong to the node permanently.

import type { LocalState } from '../../../core/gossip/clocks/peer-health.ts';
import type { GossipOptions } from '../../../core/gossip/gossip.ts';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { DUPLICATE_FIX } from '../../../core/gossip/members/duplicates.ts';
import type { Result } from '../../../core/runtime/result.ts';
import type { Log } from '../../../io/log.ts';
import type { Metrics } from '../../../io/metrics.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { Calls, DuplicateNodeError } from '../../../io/peer/calls.ts';
import type { Channel, ChannelOptions } from '../../../io/peer/channel/channel.ts';
import { openChannel } from '../../../io/peer/channel/open-channel.ts';
import {
  makeNodeKeys,
  type NodeKeys,
  nodeKeyMetadata,
  readNodeKeys,
  withUrl,
} from '../../../io/peer/identity/node-keys.ts';
import { PeerLog } from '../../../io/peer/peer-log.ts';
import type { ClientTls } from '../../../io/pki/client-tls.ts';
import type { Store } from '../../../io/store/store.ts';
import { within } from '../../../io/timeout.ts';
import type { Config } from '../../config/config.ts';
import type { GossipConfig } from '../../config/node/gossip.ts';
import { DriftValues } from './drift-values.ts';
import type { NodeSecret } from './node-secret.ts';
import { channelLimits, gossipOptions, sharedFingerprints } from './options.ts';
import { readRejoin } from './rejoin.ts';
import type { RotationOptions } from './rotation.ts';
import type { SettingDrift } from './schemas.ts';
import type { SharedSettings } from './shared-settings.ts';

declare module '../../node/engine.ts' {
  interface OperatorSide {
    /** Undefined in single-node mode. */
    readonly cluster: ClusterSide | undefined;
  }
}

export interface ClusterSide {
  readonly descriptor: NodeDescriptor;
  readonly calls: Calls;
  /** The URL of the running copy that this node has yielded to, if any. */
  readonly duplicateUrl: string | undefined;
  readonly servesIncompleteData: () => boolean;
  readonly peerUrls: () => readonly string[];
  readonly peerNameAt: (url: string) => string;
  /** The shared settings and the journal's report of the peer at this URL, unvalidated. */
  readonly fetchSettings: (url: string) => Promise<unknown>;
  /** The shared settings that differ, with their values. It may call the peers that differ. */
  readonly describeDrift: (config: Config) => Promise<readonly SettingDrift[]>;
  /** The URLs in `peers` that may stand for several nodes, but have led only to this one. */
  readonly findSharedNames: (config: Config) => Promise<readonly string[]>;
  /** Rotates the node's KEM key. Resolves to undefined if the node stopped first. */
  readonly rotate: (by?: string) => Promise<Result | undefined>;
}

/** How long startup waits to find out whether this node is already running elsewhere. */
const COPY_WAIT_MS = 3_000;

export interface ClusterOptions {
  readonly config: GossipConfig;
  /** The gossip URL at which other nodes reach this one. */
  readonly url: string;
  readonly tls: ClientTls;
  readonly log: Log;
  readonly metrics: Metrics;
  /** The settings that all nodes must share, from the active configuration. */
  readonly settings: () => Promise<SharedSettings>;
}

/** The parts of a clustered node outside its core. */
export interface ClusterConnection {
  /** The descriptor that the node currently sends in handshakes. */
  readonly descriptor: NodeDescriptor;
  readonly gossip: GossipOptions;
  readonly channel: Channel;
  readonly calls: Calls;
  readonly rotation: RotationOptions;
  readonly fetchSettings: ClusterSide['fetchSettings'];
  readonly driftValues: DriftValues;
  readonly clusterSecrets: () => readonly Uint8Array[];
  /** The node's newest keys. */
  readonly keys: () => NodeKeys;
  /** Stores them under the secret that was last saved, and binds the database to that. */
  readonly rewrapKeys: () => Promise<void>;
}

/** Rejects with a NodeKeyError that names the fix when the keys cannot be used. */
export async function joinCluster(
  store: Store,
  options: ClusterOptions,
  secret: NodeSecret,
  { died, outdated, ...local }: Required<Pick<ChannelOptions, 'died' | 'outdated'>> & LocalState,
): Promise<ClusterConnection> {
  const { config, log, metrics } = options;
  const notices = new PeerLog(log);
  const metadata = await store.meta();
  const mayRejoin = readRejoin(metadata)?.removed ?? [];
  const known = readNodeKeys(metadata, ...secret.current.keys('membership'));
  const first = known ?? makeNodeKeys(options.url, Date.now());
  let kept = first;
  const keep = (keys: NodeKeys, more: Iterable<[string, string]> = []): Promise<void> => {
    kept = keys;
    const meta = new Map([...nodeKeyMetadata(keys, secret.durable.key('membership')), ...more]);
    return store.commit({ records: [], forget: [], meta });
  };
  // The secret may have been rotated by copying its file here.
  if (known === undefined || secret.durable.generation > 0) await keep(first);
  const channel = openChannel({
    keys: first,
    secrets: secret.current.rotations,
    nowMs: Date.now,
    limits: channelLimits(config),
    died,
    outdated,
  });
  const calls = new Calls(channel, notices, metrics, options.tls, local);
  const keys = withUrl(first, options.url, Date.now());
  try {
    if (known !== undefined) await refuseCopy(calls, [known.descriptor.url, options.url]);
    if (keys !== first) {
      await keep(keys);
      await channel.renew(keys);
    }
  } catch (error) {
    await leaveCluster({ calls, channel });
    throw error;
  }
  const fetchSettings = (url: string) => calls.fetchSettings(url, secret.current.key('membership'));
  return {
    get descriptor() {
      return channel.descriptor;
    },
    gossip: { ...gossipOptions(config, secret.current, keys.descriptor), mayRejoin },
    channel,
    calls,
    clusterSecrets: () => secret.current.keys('membership'),
    keys: () => kept,
    rewrapKeys: () => keep(kept, secret.metadata),
    rotation: { keys, keep, channel, wallMs: Date.now, notices },
    fetchSettings,
    driftValues: new DriftValues({
      fetchSettings,
      fingerprintsOf: (each) => sharedFingerprints(each, undefined, secret.current),
      monoMs: () => performance.now(),
    }),
  };
}

export async function leaveCluster({
  calls,
  channel,
}: Pick<ClusterConnection, 'calls' | 'channel'>): Promise<void> {
  calls.close();
  await channel.close();
}

/**
 * A copied database (from a cloned machine, or to add a node) has the identity of the original.
 * Refuses to start if the original is running at this node's previous or configured URL.
 * Copies that meet later are handled in core/gossip/members/duplicates.ts.
 */
async function refuseCopy(calls: Calls, urls: readonly string[]): Promise<void> {
  const answers = [...new Set(urls)].map(async (url) => {
    const error = await calls.identify(url).then(
      () => undefined,
      (reason: unknown) => reason,
    );
    return error instanceof DuplicateNodeError ? url : undefined;
  });
  const url = (await within(COPY_WAIT_MS, Promise.all(answers)))?.find(
    (each) => each !== undefined,
  );
  if (url === undefined) return;
  throw new OperatorError({
    problem: `this node is already running at ${url}, so this database is a copy`,
    fix: DUPLICATE_FIX,
  });
}
