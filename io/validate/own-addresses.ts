// The addresses under which other machines of the network know this one.
// Invariant: none is of loopback or of one link, nor of a bridge to the machine's own containers.

import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';

export type Interfaces = Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;

/** Bridges on which a machine meets its own containers and virtual machines. */
const INNER = /^(?:docker|br-|veth|virbr|vnet|cni|flannel|cali|podman|lxc|lxd)/;

export function ownAddresses(
  interfaces: Interfaces = networkInterfaces(),
): readonly NetworkInterfaceInfo[] {
  return Object.entries(interfaces)
    .flatMap(([name, infos]) => (INNER.test(name) ? [] : (infos ?? [])))
    .filter(({ internal, address }) => !internal && !/^(?:169\.254\.|fe[89ab])/i.test(address));
}

/** Whether a host, as a URL or a listener has it, is this machine for everybody who asks. */
export function isLoopbackHost(host: string): boolean {
  return /^(?:(?:.+\.)?localhost|127(?:\.\d+){3}|\[?::1\]?)$/.test(host);
}
