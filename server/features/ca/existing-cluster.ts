// Keeps a node of an existing cluster from generating the keys that it must share with its peers.
// Invariant: only the cluster's data lifts the guard. Failed starts and a replayed journal also write
// to a database, so its mere existence proves nothing.

import { isEstablishedIn } from '../../../core/crdt/metadata.ts';
import type { Config } from '../../config/config.ts';
import { CaError } from './authority/config.ts';
import { readCertFile } from './authority/files/read.ts';
import type { CaConfig } from './settings/cas.ts';

type Metadata = ReadonlyMap<string, string>;

export function awaitsClusterData({ gossip }: Config, metadata: Metadata): boolean {
  return gossip?.existingCluster === true && !isEstablishedIn(metadata);
}

/** Throws CaError if this node would create a CA that its cluster may have already. */
export function refuseSecondCa(
  config: Config,
  { id, certFile }: Pick<CaConfig, 'id' | 'certFile'>,
  metadata: Metadata,
): void {
  if (!awaitsClusterData(config, metadata) || readCertFile('cert_file', certFile)) return;
  throw new CaError({
    problem:
      `${certFile} is missing, and a node with existing_cluster and an empty database does ` +
      `not create CA "${id}"`,
    fix:
      "mount the node's data volume, or start it in its own directory. If the volume is " +
      'lost, copy the CA files and the cluster secret from another node, or restore a ' +
      'backup. Remove [gossip] existing_cluster only to start a new cluster with a new root',
  });
}
