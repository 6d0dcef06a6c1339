// IP networks in CIDR notation (RFC 4632 §3.1, RFC 4291 §2.3). Address policy is elsewhere.
// Invariant: a network covers only its own family, and an IPv4-mapped address counts as IPv6.

import { bytesToIp, ipToBytes } from './ip-address.ts';

export interface IpNetwork {
  /** 4 or 16 bytes. The host bits, beyond `bits`, are ignored. */
  readonly prefix: Uint8Array;
  readonly bits: number;
}

/** Parses `10.0.0.0/8` or `fd00::/8`. A bare address is a network of one host. */
export function parseNetwork(text: string): IpNetwork | undefined {
  const [address = '', digits, ...rest] = text.split('/');
  const prefix = ipToBytes(address);
  if (prefix === undefined || rest.length > 0) return undefined;
  const all = prefix.length * 8;
  if (digits === undefined) return { prefix, bits: all };
  const bits = Number(digits);
  return /^(?:0|[1-9]\d{0,2})$/.test(digits) && bits <= all ? { prefix, bits } : undefined;
}

export function covers({ prefix, bits }: IpNetwork, bytes: Uint8Array): boolean {
  if (prefix.length !== bytes.length) return false;
  return prefix.every((byte, index) => {
    const mask = maskAt(index, bits);
    return (byte & mask) === (bytes[index]! & mask);
  });
}

/** The same network with the host bits cleared. */
export function withoutHost({ prefix, bits }: IpNetwork): IpNetwork {
  return { prefix: prefix.map((byte, index) => byte & maskAt(index, bits)), bits };
}

export function lastAddress({ prefix, bits }: IpNetwork): Uint8Array {
  return prefix.map((byte, index) => byte | ~maskAt(index, bits));
}

export function networkText({ prefix, bits }: IpNetwork): string {
  return `${bytesToIp(prefix)}/${bits}`;
}

/** Which bits of the byte at `index` belong to the network. */
function maskAt(index: number, bits: number): number {
  const here = Math.min(8, Math.max(0, bits - 8 * index));
  return (0xff00 >> here) & 0xff;
}
