// The issuance log's files, for the commands that check a node's files or move them.

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { OperatorError } from '../../../io/operator-error.ts';
import type { ChainWarning } from '../../ca/chain/warnings.ts';
import type { Config } from '../../config/config.ts';
import type { FileCheck, FileSetting } from '../../config/file-settings.ts';
import type { LoadedConfig } from '../../config/load.ts';
import { isAlone } from '../../config/node/gossip.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';
import { loadCosigner } from './cosigners.ts';
import { readLogKey } from './key-file.ts';
import { LOG_KEY_NAME, logKeyFile } from './settings.ts';
import { votesFile } from './vote-file.ts';

/** In a cluster, only a first start without peers may. Any other node could have a peer with the key. */
export function mayCreateLogKey(config: Config): boolean {
  const { gossip } = config;
  const isMember = gossip?.existingCluster || gossip?.peers.length;
  return isAlone(gossip) || !(isMember || existsSync(clusterSecretFile(config)));
}

export function logChecks({ config }: LoadedConfig): FileCheck[] {
  const { mtc, gossip } = config;
  if (!mtc.enabled) return [];
  const file = logKeyFile(config);
  const settings: FileCheck['settings'] = [
    [['mtc', 'signing_key', 'key_file'], file],
    [['mtc', 'enabled'], file],
  ];
  const run = (): readonly ChainWarning[] => {
    if (readLogKey(file) !== undefined || mayCreateLogKey(config)) return [];
    const fix = 'copy it from another node, or create it on a running node with: akamu log create';
    const message = `the issuance log key is missing: ${file}`;
    if (gossip?.existingCluster) throw new OperatorError({ problem: message, fix });
    return [{ message, fix }];
  };
  const cosigners = mtc.cosigners.flatMap((each, index): FileCheck[] => {
    const { cosignerIdCertPem: named, trustAnchorId } = each;
    if (named === undefined) return [];
    const path = ['mtc', 'cosigners', index, 'cosigner_id_cert_pem'];
    return [{ settings: [[path, named]], run: () => void loadCosigner(named, trustAnchorId) }];
  });
  return [{ settings, run }, ...cosigners];
}

/** The path of the key that a new node needs a copy of; undefined if there is no log. */
export function sharedLogKey(config: Config): string | undefined {
  const file = logKeyFile(config);
  return config.mtc.enabled || existsSync(file) ? file : undefined;
}

/** For `akamu restore`. Backups omit the vote file, because an old copy could fork the log. */
export function logRestoreWarnings(config: Config): readonly string[] {
  if (!config.mtc.enabled) return [];
  const key = logKeyFile(config);
  const votes = votesFile(dirname(key));
  if (existsSync(votes)) return [];
  return [
    `backups omit ${votes}, so the issuance log will stall unless it can recover from other nodes. ` +
      'If this is the last node, put back its latest database and that file, or start a new log: ' +
      `move ${key} away and set a new [mtc] trust_anchor_id. ` +
      'For the steps, see "After a restore" in docs/topics/issuance-log.md',
  ];
}

/** The files that the log keeps in the folder of a key, without a setting that names them. */
export function logFilesIn(folder: string): readonly string[] {
  return [join(folder, LOG_KEY_NAME), votesFile(folder)];
}

/** The key is only read, but its folder must be writable for the vote file. */
export function isLogKey({ path, use }: FileSetting): boolean {
  return use === 'state' && path[0] === 'mtc';
}
