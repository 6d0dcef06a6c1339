// Finds the addresses of nodes: the hosts for a load balancer, and this host's own towards the cluster.
// Invariant: every name that it returns resolves on this machine. A trial connection sends no data.

import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { connect, isIP } from 'node:net';
import { errorCode } from '../../../../core/lib/errors.ts';
import type { Explained } from '../../../../core/lib/explanation.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { isLoopbackHost, ownAddresses } from '../../../../io/own-addresses.ts';
import { printable } from '../../../../io/printable.ts';
import { stableAddress } from '../../../../io/stable-address.ts';
import { portOf } from '../../../config/node/checks.ts';
import { hostOf } from '../../../config/peer-address.ts';
import type { ClusterStatus, MemberStatus } from '../schemas.ts';

const TIMEOUT_MS = 5_000;

type Lookup = (name: string) => Promise<{ readonly address: string }>;

export interface ResolvedHost {
  readonly host: string;
  readonly address: string;
}

/** The part of a cluster status that says where the nodes are. */
export interface KnownUrls extends Pick<ClusterStatus, 'node' | 'url' | 'aliases'> {
  readonly members: readonly Pick<MemberStatus, 'node' | 'url'>[];
}

const FIX = 'list the IP addresses of the nodes with --nodes';

/** A host for each node of the cluster. Throws an OperatorError if a node has none that resolves. */
export function resolveCluster(
  { node: self, url: ownUrl, members, aliases }: KnownUrls,
  resolve: Lookup = lookup,
): Promise<readonly ResolvedHost[]> {
  const all = [{ node: self, url: ownUrl }, ...members];
  // A node that was rebuilt is listed twice until its former ID is replaced.
  const nodes = all.filter(({ url }, at) => all.findIndex((each) => each.url === url) === at);
  // Unless the nodes share this machine, an alias on loopback is a tunnel on another node's host.
  const isLocal = nodes.some(({ url }) => isLoopbackHost(hostOf(url)));
  const isUsable = (alias: string): boolean => isLocal || !isLoopbackHost(alias);
  return Promise.all(
    nodes.map(async ({ node, url }) => {
      const host = hostOf(url);
      const others = (aliases[node] ?? []).map(hostOf).filter(isUsable);
      // A machine's own short name often resolves only on that machine.
      const isDoubtful = node === self && !/[.:]/.test(host);
      for (const each of new Set(isDoubtful ? [...others, host] : [host, ...others])) {
        const resolved = await resolveHost(each, resolve);
        if (resolved !== undefined) return resolved;
      }
      throw new OperatorError({
        problem: `cannot resolve ${printable(host)}, and that node has no other known address`,
        fix: `set its [gossip] advertise_url, or ${FIX}`,
      });
    }),
  );
}

/** Leaves out the names that do not resolve. Throws an OperatorError if that leaves none. */
export async function resolveListed(
  hosts: readonly string[],
  warn: (warning: Explained) => void,
  resolve: Lookup = lookup,
): Promise<readonly ResolvedHost[]> {
  const results = await Promise.all(hosts.map((host) => resolveHost(host, resolve)));
  const found = results.filter((each) => each !== undefined);
  if (found.length === 0)
    throw new OperatorError({ problem: `cannot resolve ${hosts.join(', ')}`, fix: FIX });
  for (const host of hosts.filter((_, at) => results[at] === undefined))
    warn({ problem: `cannot resolve ${host}, so it was left out`, fix: FIX });
  return found;
}

async function resolveHost(host: string, resolve: Lookup): Promise<ResolvedHost | undefined> {
  if (isIP(host)) return { host, address: host };
  const found = (await resolve(host).catch(() => undefined))?.address;
  if (found === undefined) return undefined;
  if (isLoopbackHost(host)) return { host, address: host };
  // Debian maps the host's own name to 127.0.1.1.
  const address = isLoopbackHost(found) ? ownAddresses()[0]?.address : found;
  return address === undefined ? undefined : { host, address };
}

/** The local address of a connection to the first URL that accepts one, or why none did. */
export async function routeTo(
  urls: readonly string[],
): Promise<Record<'url' | 'address', string> | { readonly failures: readonly string[] }> {
  const failures: string[] = [];
  for (const url of urls) {
    try {
      return { url, address: stableAddress(await localAddress(url)) };
    } catch (error) {
      failures.push(`${url} (${errorCode(error) ?? 'timed out'})`);
    }
  }
  return { failures };
}

async function localAddress(url: string): Promise<string> {
  const socket = connect({ host: hostOf(url), port: portOf(new URL(url)), timeout: TIMEOUT_MS });
  socket.once('timeout', () => socket.destroy(new Error('timed out')));
  await once(socket, 'connect');
  const address = socket.localAddress!;
  socket.destroy();
  return address;
}
