// Asks the running server for the gossip URLs of the cluster's nodes.

import type { Config } from '../../io/config/index.ts';
import { askAdmin } from './admin-client.ts';
import type { ClusterStatus } from './cluster-status.ts';
import { read } from './server-command.ts';

/** Its own URL comes first. Rejects with an AdminFailure. */
export async function nodeUrls(config: Config): Promise<readonly string[]> {
  const answer = await askAdmin(config, 'GET', '/admin/gossip/status');
  const { url, members } = read<ClusterStatus>(answer, 'members');
  return [...new Set([url, ...members.map((member) => member.url)])];
}
