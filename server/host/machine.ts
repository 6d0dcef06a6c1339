// Information about this machine, for first-run help and suggested defaults.
// Invariant: nothing here determines the server's behaviour; the operator can override every guess.

import { spawnSync } from 'node:child_process';
import { hostname, type NetworkInterfaceInfo } from 'node:os';
import { readDnsName } from '../../core/lib/names/identifier.ts';
import { networkText, parseNetwork, withoutHost } from '../../core/lib/names/ip-network.ts';
import { checkAddress } from '../../io/http/address-policy.ts';
import { type Interfaces, isLoopbackHost, ownAddresses } from '../../io/own-addresses.ts';
import { stableAddress } from '../../io/stable-address.ts';

export interface Machine {
  /** The addresses at which other machines can reach it, except temporary ones. */
  readonly addresses: readonly string[];
  readonly privateNetworks: readonly string[];
  readonly isRoot: boolean;
  /** The command that runs `akamu` here. */
  readonly program: string;
}

/** The lookup may hang on an unresponsive DNS server. */
const NAME_MS = 2_000;

export function thisMachine(interfaces?: Interfaces): Machine {
  const outer = ownAddresses(interfaces);
  return {
    addresses: [...new Set(outer.map(({ address }) => stableAddress(address)))],
    privateNetworks: [...new Set(outer.flatMap(privateNetwork))],
    isRoot: process.getuid?.() === 0,
    program: isRunByNpm() ? 'npm run akamu --' : 'akamu',
  };
}

/** The host name, fully qualified if the domain is known. */
export function machineName(): string {
  // Node.js has no API for the fully qualified name.
  const { stdout } = spawnSync('hostname', ['-f'], { encoding: 'utf8', timeout: NAME_MS });
  const name = (stdout ?? '').trim().toLowerCase();
  const isUsable = readDnsName(name).ok && !isLoopbackHost(name.split('.')[0]!);
  return isUsable ? name : hostname().toLowerCase();
}

/** In a git clone, `akamu` is a package.json script and not a command. */
function isRunByNpm(): boolean {
  return ['start', 'akamu'].includes(process.env['npm_lifecycle_event'] ?? '');
}

function privateNetwork({ address, cidr }: NetworkInterfaceInfo): readonly string[] {
  const own = parseNetwork(cidr ?? address);
  if (own === undefined || checkAddress(address, false)?.optional !== true) return [];
  // Cloud hosts often have a single-address network, which says nothing about their neighbours.
  const [narrowest, instead] = own.prefix.length === 4 ? [29, 16] : [64, 64];
  const bits = own.bits <= narrowest ? own.bits : instead;
  return [networkText(withoutHost({ ...own, bits }))];
}
