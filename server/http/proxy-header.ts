// Parses the header of HAProxy's PROXY protocol, versions 1 (text) and 2 (binary), with which a load
// balancer reports the client's address without terminating TLS.

import { bytesToIp, ipToBytes, mappedIpv4 } from '../../core/lib/names/ip-address.ts';

export interface ProxyHeader {
  readonly length: number;
  /** Undefined if it names no IP client, as in a health check. */
  readonly source: Uint8Array | undefined;
}

export type ParsedHeader = ProxyHeader | 'absent' | 'incomplete' | 'invalid';

const V1 = { signature: Buffer.from('PROXY '), maxLength: 107 };
const V2 = { signature: Buffer.from('\r\n\r\n\0\r\nQUIT\n'), fixedLength: 16 };
export const MAX_SIGNATURE_LENGTH = V2.signature.length;
/** Version 2: the byte with the version and the command. */
const LOCAL = 0x20;
const PROXY = 0x21;
/** Version 2: the length of an address, by family. */
const ADDRESS_LENGTHS = new Map([
  [1, 4],
  [2, 16],
]);

/** `start`: the first bytes of a connection. */
export function parseProxyHeader(start: Buffer): ParsedHeader {
  const matches = ({ signature }: { signature: Buffer }): boolean =>
    signature.subarray(0, start.length).equals(start.subarray(0, signature.length));
  if (matches(V1)) return readText(start);
  return matches(V2) ? readBinary(start) : 'absent';
}

function readText(start: Buffer): ParsedHeader {
  const end = start.subarray(0, V1.maxLength).indexOf('\r\n');
  if (end === -1) return start.length < V1.maxLength ? 'incomplete' : 'invalid';
  const length = end + 2;
  const [, family, address = '', ...rest] = start.toString('latin1', 0, end).split(' ');
  if (family === 'UNKNOWN') return { length, source: undefined };
  const source = ipToBytes(address);
  const isValid = source && rest.length === 3 && family === (source.length === 4 ? 'TCP4' : 'TCP6');
  return isValid ? { length, source: unmapped(source) } : 'invalid';
}

function readBinary(start: Buffer): ParsedHeader {
  if (start.length < V2.fixedLength) return 'incomplete';
  const command = start[12];
  if (command !== LOCAL && command !== PROXY) return 'invalid';
  const length = V2.fixedLength + start.readUInt16BE(14);
  if (start.length < length) return 'incomplete';
  const size = command === PROXY ? ADDRESS_LENGTHS.get(start[13]! >> 4) : undefined;
  if (size === undefined) return { length, source: undefined };
  // Two addresses and two ports. Extensions may follow.
  if (length < V2.fixedLength + 2 * size + 4) return 'invalid';
  return { length, source: unmapped(start.subarray(V2.fixedLength, V2.fixedLength + size)) };
}

/** A dual-stack balancer reports IPv4 clients as IPv4-mapped IPv6 addresses. */
function unmapped(bytes: Uint8Array): Uint8Array {
  return Uint8Array.from(mappedIpv4(bytesToIp(bytes)) ? bytes.subarray(12) : bytes);
}
