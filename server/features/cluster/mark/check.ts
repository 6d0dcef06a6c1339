// Reports a cluster member whose config file would let it start a cluster of its own, or names no peer.

import { resolve } from 'node:path';
import { shellWord } from '../../../../io/printable.ts';
import { settingLine } from '../../../config/edit.ts';
import { type Check, check } from '../../../health/check.ts';
import { missingSettings, readClusterFile } from './config-file.ts';

export const UNMARKED_CHECK: Check = check({
  finds: {
    'cluster-unmarked': {
      severity: 'advice',
      scope: 'node',
      doc:
        'The config file has no `existing_cluster` or no `peers`, so without its data the node ' +
        'could serve an empty CRL, or not find its peers. ' +
        '[Mark the file](provisioning.md#mark-a-node-as-a-member).',
    },
  },
  // A node that is not ready may be one of a new cluster, which the setting would block.
  needs: 'ready',
  run: ({ node, config, self }) => {
    if (config.gossip === undefined) return [];
    const urls = node.cluster?.peerUrls().filter((url) => url !== node.cluster?.descriptor.url);
    if (!urls?.length) return [];
    // The next start goes by the file, whether or not it was reloaded.
    const gossip = readClusterFile(config)?.gossip ?? config.gossip;
    const missing = missingSettings(gossip, urls);
    if (missing.length === 0) return [];
    const risk = gossip.existingCluster ? 'not find its peers' : 'serve an empty CRL';
    const settings = missing.length === 1 ? 'this setting' : 'these settings';
    return [
      {
        code: 'cluster-unmarked',
        message: `If node ${self.name} starts without its data, it may ${risk}, because its config file is missing ${settings}`,
        details: missing.map(settingLine),
        fix: "set that under [gossip], or run this as the file's owner",
        command: `akamu cluster mark --config ${shellWord(resolve(config.sourceFile))}`,
      },
    ];
  },
});
