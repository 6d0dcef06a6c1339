// Keeps a node that starts without its data volume from creating a second root. Only its config file
// can tell it that there is one: `existing` in [[ca]], or `existing_cluster` in [gossip].
// Invariant: only the CA's files or the cluster's data lift a guard. Failed starts and a replayed
// journal also write to a database, so its mere existence proves nothing.

import { existsSync } from 'node:fs';
import { isEstablishedIn } from '../../../core/crdt/metadata.ts';
import type { Config } from '../../config/config.ts';
import type { Change } from '../../config/edit.ts';
import { type AuthorityConfig, CaError } from './authority/config.ts';
import { readCertFile } from './authority/files/read.ts';

type Metadata = ReadonlyMap<string, string>;
type Ca = Pick<AuthorityConfig, 'id' | 'existing' | 'keyFile' | 'certFile'>;

export function awaitsClusterData({ gossip }: Config, metadata: Metadata): boolean {
  return gossip?.existingCluster === true && !isEstablishedIn(metadata);
}

/** Throws CaError if this node would create a CA that its cluster may have already. */
export function refuseSecondCa(config: Config, ca: Ca, metadata: Metadata): void {
  if (awaitsClusterData(config, metadata)) requireCertificate(ca, '[gossip] existing_cluster');
}

/** Throws CaError if a start would create a CA that has been created before. */
export function refuseNewRoot(ca: Ca): void {
  if (ca.existing && !existsSync(ca.keyFile)) requireCertificate(ca, '[[ca]] existing');
}

function requireCertificate({ id, certFile }: Ca, setting: string): void {
  if (readCertFile('cert_file', certFile)) return;
  throw new CaError({
    problem: `${certFile} is missing, and a node with ${setting} = true does not create CA "${id}"`,
    fix:
      "mount the node's data volume, or start it in its own directory. If the volume is " +
      'lost, restore a backup with --ca-files, or copy the CA files and the cluster secret ' +
      'from a peer. Remove that setting only to start again with a new root',
  });
}

/** `existing = true` for each CA that has been created, unless the operator has set that key. */
export function missingMarks({ ca }: Config): readonly Change[] {
  return ca.flatMap(({ existing, certFile }, index): Change[] => {
    const isUnmarked = existing === undefined && existsSync(certFile);
    return isUnmarked ? [[['ca', index, 'existing'], true]] : [];
  });
}
