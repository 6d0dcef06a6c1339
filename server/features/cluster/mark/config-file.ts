// Marks a config file as that of a cluster member, with `existing_cluster` and `peers`. Only that file
// tells a node that has lost its data volume not to start a cluster of its own.
// Invariant: the marked file is valid, keeps its comments, and needs no restart.

import { OperatorError } from '../../../../io/operator-error.ts';
import type { Config } from '../../../config/config.ts';
import { type Change, editInPlace, withComment } from '../../../config/edit.ts';
import { currentFile, type LoadedConfig } from '../../../config/load.ts';
import type { GossipConfig } from '../../../config/node/gossip.ts';
import { readConfig } from '../../../config/read.ts';
import { reloadChanges } from '../../../config/reload.ts';
import { rewriteConfig } from '../../../config/rewrite.ts';

export interface ClusterFile extends LoadedConfig {
  readonly gossip: GossipConfig;
}

export const EXISTING_CLUSTER: Change = [['gossip', 'existing_cluster'], true];
export const PEERS: Change[0] = ['gossip', 'peers'];

/** Like `currentFile`, but also undefined without [gossip]. */
export function readClusterFile(config: Config): ClusterFile | undefined {
  const loaded = currentFile(config);
  return loaded?.config.gossip && { ...loaded, gossip: loaded.config.gossip };
}

/** The settings that are still to be added. A list of peers that the operator wrote stays. */
export function missingSettings(gossip: GossipConfig, urls: readonly string[]): readonly Change[] {
  const changes = gossip.existingCluster ? [] : [EXISTING_CLUSTER];
  return gossip.peers.length > 0 ? changes : [...changes, [PEERS, [...new Set(urls)].sort()]];
}

/** `comment` goes above `peers`. Throws an OperatorError if the file stays as it was. */
export function markFile(file: ClusterFile, changes: readonly Change[], comment?: string): void {
  const { schema, sourceFile } = file.config;
  const edited = editInPlace(file.text, changes);
  if (edited === undefined) {
    throw new OperatorError(`${sourceFile} would lose its comments or layout`);
  }
  const text = comment === undefined ? edited : withComment(edited, PEERS, comment);
  const read = readConfig(schema, text, sourceFile, 'none');
  if (!read.ok) {
    throw new OperatorError(`${sourceFile} would be invalid: ${read.errors[0]!.message}`);
  }
  if (reloadChanges(file.config, read.config).needRestart.length > 0) {
    throw new OperatorError('these peers would open the admin port to gossip at the next restart');
  }
  if (text !== file.text) rewriteConfig(sourceFile, file.text, text);
}
