// `config check` and `reload` predict from this node's database, which may be missing a peer's records.

import { unreachableText } from '../../../core/runtime/result.ts';
import { type AdminServer, callRoute } from '../../cli/admin-client.ts';
import { type Violation, violation } from '../../config/violation.ts';

/** Has the running node sync, as it does for every search, and names the peers that it could not reach. */
export async function syncWarnings(server: AdminServer): Promise<readonly Violation[]> {
  if (server.gossip === undefined) return [];
  let warnings: readonly Violation[] = [];
  const onUnreachable = (names: readonly string[]): void => {
    const message = `the check of existing certificates may be incomplete: ${unreachableText(names)}`;
    warnings = violation(
      [['gossip']],
      message,
      'run akamu config check again when all nodes are up',
    );
  };
  // Both commands also work on a node that is stopped, or for a user who may not search.
  await callRoute({ ...server, onUnreachable }, 'GET /admin/certs', { limit: 1 }).catch(() => {});
  return warnings;
}
