// Reports a cluster member that runs without [gossip], and so misses its peers' revocations.
// Invariant: it never affects readiness, because a rehearsal or the last node looks the same.

import { NODE } from '../../../core/gossip/members/descriptor.ts';
import { memberUrl } from '../../../core/gossip/members/replacement.ts';
import { type Check, check } from '../../health/check.ts';
import { scanRecords } from '../../node/scan-records.ts';

export const MISSING_GOSSIP_CHECK: Check = check({
  finds: {
    'gossip-missing': {
      severity: 'error',
      scope: 'node',
      doc:
        'The database lists other nodes, but the config file has no `[gossip]` section. Put it ' +
        'back, unless this is a [rehearsal](../guide/backup.md#rehearse-a-restore).',
    },
  },
  needs: 'running',
  run: async ({ node, config, self }) => {
    if (config.gossip !== undefined) return [];
    const urls = new Map<string, string | undefined>();
    for await (const record of scanRecords(node.records, NODE.name))
      urls.set(record.id, memberUrl(record));
    // A former identity of this node has the same URL. `self.name` is the host that all members share.
    const own = urls.get(node.id);
    const others = [...new Set(urls.values())].filter((url) => url !== undefined && url !== own);
    if (others.length === 0) return [];
    return [
      {
        code: 'gossip-missing',
        message: `Node ${own ?? self.name} belongs to a cluster but runs without [gossip], so it misses the other nodes' accounts and revocations`,
        details: [`other nodes: ${others.sort().join(', ')}`],
        fix:
          'if this is a rehearsal copy, do nothing: a copy must never get [gossip]. Otherwise ' +
          'put the section back, and restart the node. If the other nodes are permanently gone, ' +
          'restart with an empty [gossip] section, and then remove the nodes that ' +
          'akamu cluster status lists as unreachable',
      },
    ];
  },
});
