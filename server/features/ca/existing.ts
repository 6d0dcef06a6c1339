// Tells whether a CA exists already, on this host or elsewhere, so that it never gets a second root.
// Invariant: only the CA's files or the cluster's data lift a guard. Failed starts and a replayed
// journal also write to a database, so its mere existence proves nothing.

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { isEstablishedIn } from '../../../core/crdt/metadata.ts';
import { shellWord } from '../../../io/printable.ts';
import { type AuthorityConfig, CaError } from '../../ca/config.ts';
import { type KnownCa, keyIdsOf } from '../../ca/files/database-match.ts';
import { readCertFile } from '../../ca/files/read.ts';
import { readableCertificates } from '../../ca/history/chain-record.ts';
import type { Config } from '../../config/config.ts';
import { DEFAULT_CONFIG_FILE } from '../../config/load.ts';
import { databaseName } from '../../node/store.ts';
import { replicatedIds } from './former-ids.ts';
import type { CaDatabase } from './stored.ts';
import { decodeMetadata, decodeOwner } from './stored-format.ts';

type Metadata = ReadonlyMap<string, string>;
type Ca = Pick<AuthorityConfig, 'id' | 'existing' | 'keyFile' | 'certFile'>;

const FIND_FILES =
  "copy its files from another node, mount the node's data volume, work in the node's own " +
  'directory, or use a backup (see docs/topics/failures.md)';

export function awaitsClusterData({ gossip }: Config, metadata: Metadata): boolean {
  return gossip?.existingCluster === true && !isEstablishedIn(metadata);
}

/** Whether this host has neither a certificate nor a key file of the CA. */
export function isAbsent({ keyFile, certFile }: Ca): boolean {
  // Reading reports a directory that this user cannot enter.
  return ![keyFile, certFile].some(existsSync) && !readCertFile('cert_file', certFile);
}

export function missingCa({ sourceFile }: Config, { id, certFile }: Ca): CaError {
  const file = sourceFile === DEFAULT_CONFIG_FILE ? '' : ` --config ${shellWord(sourceFile)}`;
  return new CaError({
    problem: `CA "${id}" does not exist here: ${resolve(certFile)} is missing`,
    fix: `if the CA exists elsewhere, ${FIND_FILES}. Only for a new CA, run on one node`,
    command: `akamu ca create${id === 'default' ? '' : ` --ca ${id}`}${file}`,
  });
}

/** Throws CaError if the node is a member of a cluster, but does not know which CAs that has. */
export function refuseEmptyMember(config: Config, ca: Ca, metadata: Metadata): void {
  if (awaitsClusterData(config, metadata))
    throw existsElsewhere(ca, '[gossip] existing_cluster = true');
}

/** Throws CaError if the config file says that a missing CA has been created before. */
export function refuseMarkedCa(ca: Ca): void {
  if (ca.existing && isAbsent(ca)) throw existsElsewhere(ca, '[[ca]] existing = true');
}

export function existsElsewhere({ id, certFile }: Ca, evidence: string): CaError {
  return new CaError({
    problem: `${resolve(certFile)} is missing, but ${evidence} shows that CA "${id}" may exist`,
    fix: `${FIND_FILES}. Only for a new root, first remove that setting, file or peer`,
  });
}

/** What this node remembers of the CA, or else what the nodes that have it have replicated. */
export function knownCa(
  { database }: Config,
  id: string,
  { files, metadata }: CaDatabase,
): KnownCa | undefined {
  const remembered = decodeMetadata(metadata).keyIds.get(id);
  const own = files.filter(({ ca }) => decodeOwner(ca).id === id);
  if (remembered === undefined && own.length === 0) return undefined;
  // The other files may all be under a later root.
  const replicated = replicatedIds(own).length > 0 ? own.flatMap(readableCertificates) : [];
  return { database: databaseName(database), keyIds: new Set(remembered ?? keyIdsOf(replicated)) };
}
