// From which address a client comes, where rules are about that: the one of its connection, or what a
// trusted proxy says of it (X-Forwarded-For, of which each proxy writes the last entry).
// Invariant: nobody can choose the address that he counts as, but who speaks through a trusted proxy.

import type { IncomingMessage } from 'node:http';
import { bytesToIp, ipToBytes } from '../../core/contract/ip-address.ts';
import {
  covers,
  type IpNetwork,
  networkText,
  parseNetwork,
} from '../../core/contract/ip-network.ts';
import type { Config } from '../../io/config/index.ts';

/** Of IPv6 one customer has at least so many bits to himself. */
const IPV6_BITS = 64;
const MAX_HOPS = 16;

export type ClientAddress = (message: IncomingMessage) => string | undefined;

/** By the configuration in force; nobody's where no rule is about clients. */
export function clientsBy(config: () => Config): ClientAddress {
  let known: Config | undefined;
  let address: ClientAddress = () => undefined;
  return (message) => {
    const current = config();
    if (current !== known) {
      known = current;
      const { ordersPerAddress, accountsPerAddress } = current.policy;
      const counts = (ordersPerAddress ?? accountsPerAddress) !== undefined;
      address = counts ? clientAddress(current.server.trustedProxies) : () => undefined;
    }
    return address(message);
  };
}

/** `trusted`: networks as text. */
export function clientAddress(trusted: readonly string[]): ClientAddress {
  const networks = trusted.map((text) => parseNetwork(text)).filter((one) => one !== undefined);
  return ({ socket, headers }) => {
    const isSocket = socket.remoteAddress === undefined && socket.localPort === undefined;
    const own = bytesOf(socket.remoteAddress ?? '');
    // Who can open a Unix socket is on this machine, and has been let in.
    if (!isSocket && !(own && isTrusted(networks, own))) return own && textOf(own);
    const told = [headers['x-forwarded-for'] ?? []].flat().join(',').split(',').slice(-MAX_HOPS);
    let client = own;
    for (const entry of told.reverse()) {
      const bytes = bytesOf(entry.trim());
      if (bytes === undefined) break;
      client = bytes;
      if (!isTrusted(networks, bytes)) break;
    }
    return client && textOf(client);
  };
}

function isTrusted(networks: readonly IpNetwork[], bytes: Uint8Array): boolean {
  return networks.some((network) => covers(network, bytes));
}

/** IPv4 in the form that IPv6 sockets show is IPv4; some proxies add a port, or write brackets. */
function bytesOf(text: string): Uint8Array | undefined {
  const [, bracketed] = /^\[([^\]]+)\](?::\d+)?$/.exec(text) ?? [];
  const [, plain] = /^(?:::ffff:)?(\d+\.\d+\.\d+\.\d+)(?::\d+)?$/i.exec(bracketed ?? text) ?? [];
  return ipToBytes(plain ?? bracketed ?? text.replace(/%.*$/, ''));
}

function textOf(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytesToIp(bytes);
  const prefix = bytes.map((byte, index) => (index * 8 < IPV6_BITS ? byte : 0));
  return networkText({ prefix, bits: IPV6_BITS });
}
