// Asks the running server for the gossip URLs of the cluster's nodes.

import { askAdmin } from '../../../cli/admin-client.ts';
import { read } from '../../../cli/server-command.ts';
import type { Config } from '../../../config/setting/config.ts';
import type { ClusterStatus } from './status.ts';

/** Its own URL comes first. Rejects with an AdminFailure. */
export async function nodeUrls(config: Config): Promise<readonly string[]> {
  const answer = await askAdmin(config, 'GET', '/admin/gossip/status');
  const { url, members } = read<ClusterStatus>(answer, 'members');
  return [...new Set([url, ...members.map((member) => member.url)])];
}
