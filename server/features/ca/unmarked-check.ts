// Reports a single node whose config file would let it create a second root. For a node with peers,
// server/features/cluster/mark/check.ts does that.

import { resolve } from 'node:path';
import { currentFile } from '../../config/load.ts';
import { type Check, check } from '../../health/check.ts';
import { missingMarks } from './existing.ts';

export const UNMARKED_CA_CHECK: Check = check({
  finds: {
    'ca-unmarked': {
      severity: 'advice',
      scope: 'node',
      doc: 'If the node starts without its data volume, it creates a new root. [Set `existing = true`](provisioning.md#mark-a-ca-as-existing).',
    },
  },
  needs: 'ready',
  run: ({ node, config, self }) => {
    if (node.cluster?.peerUrls().some((url) => url !== node.cluster?.descriptor.url)) return [];
    // The next start goes by the file, whether or not it was reloaded.
    const next = currentFile(config)?.config;
    if (next === undefined || next.gossip?.existingCluster) return [];
    if (missingMarks(next).length === 0) return [];
    const section = next.ca.length === 1 ? '[[ca]]' : 'each [[ca]]';
    return [
      {
        code: 'ca-unmarked',
        message: `If node ${self.name} starts without its data, it will create a new root`,
        fix: `add existing = true under ${section} in ${resolve(config.sourceFile)}`,
      },
    ];
  },
});
