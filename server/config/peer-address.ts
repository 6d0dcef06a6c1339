// Where other nodes reach this one: the port that accepts gossip, and the URL that the node
// advertises. Never here: opening sockets, or resolving names.

import { isIP } from 'node:net';
import { isLoopback, isWildcard, parseListenAddress, urlOf } from '../../io/address.ts';
import type { Config } from './config.ts';

type Listeners = Pick<Config, 'gossip' | 'admin'>;

/**
 * Whether the admin port also accepts gossip from other hosts, although its address is loopback.
 * That is so if a peer is on another host and has no other way in. An `advertise_url` with HTTPS or
 * a different port leads through the operator's own proxy or tunnel.
 */
export function sharesAdminPort({ gossip, admin }: Listeners): boolean {
  if (gossip === undefined || gossip.listenAddr !== undefined) return false;
  const address = parseListenAddress(admin.listenAddr);
  if (address?.kind !== 'tcp' || address.port === 0 || !isLoopback(address.host)) return false;
  if (gossip.peers.every((peer) => isLoopback(hostOf(peer)))) return false;
  return gossip.advertiseUrl === undefined || isDirect(gossip.advertiseUrl, address.port);
}

/** The URL that a node on a host of this name advertises; undefined if it has no TCP listener. */
export function ownUrl(config: Listeners, hostname: string): string | undefined {
  const { gossip, admin } = config;
  if (gossip?.advertiseUrl !== undefined) return gossip.advertiseUrl;
  const address = parseListenAddress(gossip?.listenAddr ?? admin.listenAddr);
  if (address?.kind !== 'tcp') return undefined;
  if (!isWildcard(address.host) && !sharesAdminPort(config)) return urlOf(address, hostname);
  const listed = ownEntry(gossip?.peers ?? [], hostname.toLowerCase(), address.port);
  return listed ?? urlOf({ ...address, host: '0.0.0.0' }, hostname);
}

/**
 * This host's entry in a list that all nodes share. Other hosts can resolve that name, but not
 * always the bare hostname: the pod `akamu-0` is known to them only as `akamu-0.akamu-nodes`. The
 * first label identifies a host only if all entries are in one domain.
 */
function ownEntry(peers: readonly string[], hostname: string, port: number): string | undefined {
  const hosts = peers.map(hostOf);
  if (hosts.length < 2 || hosts.some((host) => isIP(host) !== 0)) return undefined;
  if (new Set(hosts.map((host) => host.replace(/^[^.]*/, ''))).size > 1) return undefined;
  return peers.find((peer) => hostOf(peer).split('.', 1)[0] === hostname && isDirect(peer, port));
}

/** Whether a URL can lead straight to a plain listener on this port. */
function isDirect(url: string, port: number): boolean {
  const parsed = new URL(url);
  return parsed.protocol === 'http:' && Number(parsed.port || 80) === port;
}

export function hostOf(url: string): string {
  return new URL(url).hostname.replace(/^\[(.*)\]$/, '$1');
}
