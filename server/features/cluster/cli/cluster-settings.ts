// The settings that `akamu cluster invite` adds to make a single node a cluster of one.
// Invariant: `existing_cluster` is set only if the database is known to be established. Otherwise the
// node would wait for data that no peer has.

import { isEstablishedIn } from '../../../../core/crdt/metadata.ts';
import { NEW_CLUSTER_TTL_SECS } from '../../../../core/lease/leases.ts';
import { listenText, parseListenAddress } from '../../../../io/address.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { isLoopbackHost } from '../../../../io/own-addresses.ts';
import type { Context, OptionValues } from '../../../cli/command.ts';
import { type Change, setsKey, withSettings } from '../../../config/edit.ts';
import { renderErrors } from '../../../config/error.ts';
import { type LoadedConfig, loadConfig } from '../../../config/load.ts';
import { callsPeers } from '../../../config/node/gossip.ts';
import { readConfig } from '../../../config/read.ts';
import { GOSSIP_PORT } from '../../../config/starter.ts';
import { thisMachine } from '../../../host/machine.ts';
import { peek, readMetadata } from '../../ca/stored.ts';
import { EXISTING_CLUSTER } from '../mark/config-file.ts';
import { advertisedUrl } from '../options.ts';
import { addressQuestion, requireAnswer } from './questions.ts';

/** What this node needs to accept new nodes and gossip with them. */
export async function clusterSettings(
  loaded: LoadedConfig,
  values: OptionValues,
  { isService }: Context,
): Promise<readonly Change[]> {
  const { gossip, listenAddr } = loaded.config;
  if (callsPeers(gossip)) return [];
  const changes: Change[] = [[['gossip', 'discovery'], true]];
  // A node that has the section may have peers already, and must keep the value that they share.
  if (gossip === undefined) changes.push([['gossip', 'ownership_ttl_secs'], NEW_CLUSTER_TTL_SECS]);
  const isReachable =
    gossip && !isLoopbackHost(new URL(advertisedUrl(loaded.config, 'host')).hostname);
  if (!isReachable && (gossip?.listenAddr ?? gossip?.advertiseUrl) === undefined) {
    const listener = parseListenAddress(listenAddr);
    const own = thisMachine().addresses;
    const bound = own.filter((each) => listener?.kind === 'tcp' && each === listener.host);
    const address = requireAnswer(addressQuestion([...bound, ...own]), 'address', values);
    changes.push([['gossip', 'listen_addr'], listenText(address, GOSSIP_PORT)]);
  }
  // Any other node may have a liveness probe on a port that would close, or share its config file.
  return isService ? [...changes, ...(await serviceSettings(loaded))] : changes;
}

export function withChanges(loaded: LoadedConfig, changes: readonly Change[]): LoadedConfig {
  const text = withSettings(loaded.text, changes);
  const read = readConfig(loaded.config.schema, text, loaded.file!, 'none');
  if (read.ok) return { ...loaded, text, config: read.config };
  throw new OperatorError(`cannot add a [gossip] section\n${renderErrors(read.errors)}`);
}

async function serviceSettings(loaded: LoadedConfig): Promise<readonly Change[]> {
  const changes: Change[] = [];
  if (!loaded.config.gossip?.existingCluster && (await isEstablished(loaded)))
    changes.push(EXISTING_CLUSTER);
  if (!setsKey(loaded.text, 'server', 'listen_only_when_ready'))
    changes.push([['server', 'listen_only_when_ready'], true]);
  return changes;
}

/** False if the database cannot be read. `akamu status` advises the setting once a node has joined. */
async function isEstablished({ config, file }: LoadedConfig): Promise<boolean> {
  const read = loadConfig(config.schema, file, 'database');
  const metadata = read.ok && (await peek(read.config.database, readMetadata).catch(() => false));
  return metadata instanceof Map && isEstablishedIn(metadata);
}
