// Resolves the names of nodes in advance for nginx, which does not start if one of them fails.

import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { isLoopbackHost, ownAddresses } from '../../../../io/own-addresses.ts';

type Lookup = (name: string) => Promise<{ readonly address: string }>;

/** Leaves out the names that do not resolve. If none does, the balancer may know them: all stay. */
export async function resolveNodes(
  nodes: readonly string[],
  warn: (message: string) => void,
  resolve: Lookup = lookup,
): Promise<readonly string[]> {
  const addresses = await Promise.all(
    nodes.map(async (node) => {
      if (isIP(node) || isLoopbackHost(node)) return node;
      const address = (await resolve(node).catch(() => undefined))?.address;
      // Debian maps the host's own name to 127.0.1.1.
      return address && isLoopbackHost(address) ? ownAddresses()[0]?.address : address;
    }),
  );
  const found = addresses.filter((address) => address !== undefined);
  const effect = found.length === 0 ? 'nginx will not start unless it can' : 'it was left out';
  for (const node of nodes.filter((_, at) => addresses[at] === undefined)) {
    warn(`cannot resolve ${node}, and ${effect}; list IP addresses with --nodes`);
  }
  return found.length === 0 ? nodes : found;
}
