// Downloads the stored chains of the audit log from a node, for the commands.

import type { NodeNames } from '../../../core/gossip/contract.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../cli/admin-client.ts';
import type { ChainPart } from './queries.ts';

export async function listChains(server: AdminServer) {
  const { chains, headless } = await callRoute(server, 'GET /admin/audit/chains', {}, 'chains');
  return { chains: chains.map(({ node }) => node), headless };
}

/** Expands an id prefix, since the listing shows only prefixes. */
export async function resolveNodeId(server: AdminServer, beginning: string): Promise<string> {
  const named = Object.entries(await fetchNodeNames(server)).find(([, name]) => name === beginning);
  if (named !== undefined) return named[0];
  const { chains } = await listChains(server);
  const begun = chains.filter((node) => node.startsWith(beginning));
  const [first = beginning] = begun;
  // Client events have a separate chain, whose name starts with the same id.
  if (begun.every((node) => node.startsWith(first))) return first;
  throw new AdminFailure({
    problem: `more than one node ID starts with "${beginning}"`,
    fix: 'give more of the ID',
  });
}

/** Empty if the server has none to give, as in single-node mode. */
export async function fetchNodeNames(server: AdminServer): Promise<NodeNames> {
  try {
    return (await callRoute(server, 'GET /admin/gossip/status', {}, 'members')).names;
  } catch (error) {
    if (error instanceof AdminFailure && !error.isDown) return {};
    throw error;
  }
}

export async function* downloadChain(server: AdminServer, node: string): AsyncGenerator<ChainPart> {
  for (let page: number | null = 0; page !== null;) {
    const part: ChainPart = await callRoute(
      server,
      'GET /admin/audit/chains/{node}',
      { node, page },
      'pages',
    );
    yield part;
    page = part.next;
  }
}
