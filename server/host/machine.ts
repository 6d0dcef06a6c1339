// What the machine says of itself, as far as help for newcomers and first guesses need it.
// Invariant: nothing here decides what a server does; whoever asks may be told otherwise by the
// operator.

import { spawnSync } from 'node:child_process';
import { hostname, type NetworkInterfaceInfo } from 'node:os';
import { readDnsName } from '../../core/contract/identifier.ts';
import { networkText, parseNetwork, withoutHost } from '../../core/contract/ip-network.ts';
import { refusalOf } from '../../io/validate/address-policy.ts';
import { type Interfaces, isLoopbackHost, ownAddresses } from '../../io/validate/own-addresses.ts';

export interface Machine {
  /** Those that others know it by. */
  readonly addresses: readonly string[];
  /** The networks of those that are private. */
  readonly privateNetworks: readonly string[];
  readonly isRoot: boolean;
  /** How `akamu` is called here. */
  readonly program: string;
}

/** It may have to ask a DNS server that does not answer. */
const NAME_MS = 2_000;

export function thisMachine(interfaces?: Interfaces): Machine {
  const outer = ownAddresses(interfaces);
  return {
    addresses: outer.map(({ address }) => address),
    privateNetworks: [...new Set(outer.flatMap(privateNetwork))],
    isRoot: process.getuid?.() === 0,
    program: isRunByNpm() ? 'npm run akamu --' : 'akamu',
  };
}

/** As its network calls it, with the domain where that is known. */
export function machineName(): string {
  // Node.js has no way to ask for it.
  const { stdout } = spawnSync('hostname', ['-f'], { encoding: 'utf8', timeout: NAME_MS });
  const name = (stdout ?? '').trim().toLowerCase();
  const isUsable = readDnsName(name).ok && !isLoopbackHost(name.split('.')[0]!);
  return isUsable ? name : hostname().toLowerCase();
}

/** In a clone `akamu` is no command, but a script of package.json. */
function isRunByNpm(): boolean {
  return ['start', 'akamu'].includes(process.env['npm_lifecycle_event'] ?? '');
}

function privateNetwork({ address, cidr }: NetworkInterfaceInfo): readonly string[] {
  const own = parseNetwork(cidr ?? address);
  if (own === undefined || refusalOf(address, false)?.optional !== true) return [];
  // Clouds give a machine a network of one, which says nothing of its neighbours.
  const [narrowest, instead] = own.prefix.length === 4 ? [29, 16] : [64, 64];
  const bits = own.bits <= narrowest ? own.bits : instead;
  return [networkText(withoutHost({ ...own, bits }))];
}
