// The addresses that validation may connect to, as a defense against server-side request forgery.
// Invariant: the first matching row decides, and each family ends with a catch-all row.
// Never here: host names, which are checked by the address that they resolve to.

import { assert } from '../../core/lib/assert.ts';
import { ipToBytes } from '../../core/lib/names/ip-address.ts';
import { covers, type IpNetwork, parseNetwork } from '../../core/lib/names/ip-network.ts';

/**
 * `public`: always allowed. `private`: allowed if the operator allows private addresses or a
 * network that covers it. `service`: the same, but the network must be as narrow as the row, since
 * allowing 10.0.0.0/8 or 0.0.0.0/0 should not expose a cloud's metadata service. `never`: no host
 * can answer there, or it refers to a different host than the one requested. A number: the offset
 * of an embedded IPv4 address, which is checked instead.
 */
type Verdict = 'public' | 'private' | 'service' | 'never' | number;

/** The non-public addresses that are allowed: all, none, or those in the given networks. */
export type Allowed = boolean | readonly IpNetwork[];

export interface AddressRefusal {
  /** The kind of address, phrased to follow "a". */
  readonly label: string;
  /** True when the operator could allow it. */
  readonly optional: boolean;
}

interface Row extends IpNetwork {
  readonly verdict: Verdict;
  readonly label: string;
}

/** From the IANA special-purpose registries (RFC 6890, RFC 8190), as of 2025, and cloud services. */
const ROWS = [
  ['0.0.0.0/8', 'never', 'unspecified address'],
  ['10.0.0.0/8', 'private', 'private address'],
  ['100.100.100.200/32', 'service', 'cloud metadata address'],
  ['100.64.0.0/10', 'private', 'carrier-grade NAT address'],
  ['127.0.0.0/8', 'private', 'loopback address'],
  ['169.254.169.254/32', 'service', 'cloud metadata address'],
  ['169.254.170.0/24', 'service', 'cloud metadata address'],
  ['169.254.0.0/16', 'private', 'link-local address'],
  ['172.16.0.0/12', 'private', 'private address'],
  ['192.0.0.192/32', 'service', 'cloud metadata address'],
  ['192.0.0.0/24', 'private', 'protocol assignment address'],
  ['192.0.2.0/24', 'private', 'documentation address'],
  ['192.88.99.0/24', 'private', 'deprecated 6to4 relay address'],
  ['192.168.0.0/16', 'private', 'private address'],
  ['198.18.0.0/15', 'private', 'benchmarking address'],
  ['198.51.100.0/24', 'private', 'documentation address'],
  ['203.0.113.0/24', 'private', 'documentation address'],
  ['224.0.0.0/4', 'never', 'multicast address'],
  ['240.0.0.0/4', 'never', 'reserved or broadcast address'],
  ['0.0.0.0/0', 'public', 'public address'],
  ['::/128', 'never', 'unspecified address'],
  ['::1/128', 'private', 'loopback address'],
  ['::/96', 12, 'IPv4-compatible address'],
  ['::ffff:0:0/96', 12, 'IPv4-mapped address'],
  ['64:ff9b::/96', 12, 'NAT64 address'],
  ['64:ff9b:1::/48', 'private', 'local NAT64 address'],
  ['100::/64', 'never', 'discard-only address'],
  ['2001::/32', 'private', 'Teredo address'],
  ['2001:2::/48', 'private', 'benchmarking address'],
  ['2001:10::/28', 'private', 'ORCHID address'],
  ['2001:20::/28', 'private', 'ORCHIDv2 address'],
  ['2001::/23', 'private', 'protocol assignment address'],
  ['2001:db8::/32', 'private', 'documentation address'],
  ['2002::/16', 2, '6to4 address'],
  ['3fff::/20', 'private', 'documentation address'],
  ['2000::/3', 'public', 'public address'],
  ['fd00:ec2::/32', 'service', 'cloud metadata address'],
  ['fd20:ce::254/128', 'service', 'cloud metadata address'],
  ['fc00::/7', 'private', 'unique local address'],
  ['fe80::/10', 'private', 'link-local address'],
  ['fec0::/10', 'private', 'site-local address'],
  ['ff00::/8', 'never', 'multicast address'],
  ['::/0', 'never', 'address outside global unicast space'],
] as const satisfies readonly (readonly [cidr: string, verdict: Verdict, label: string])[];

const TABLE: readonly Row[] = ROWS.map(([cidr, verdict, label]) => row(cidr, verdict, label));

/** Reads the allowed addresses from [server]: all, or networks in CIDR notation. */
export function allowedBy(settings: {
  readonly httpValidationAllowPrivateIps: boolean;
  readonly validationNetworks: readonly string[];
}): Allowed {
  if (settings.httpValidationAllowPrivateIps) return true;
  return settings.validationNetworks.flatMap((text) => parseNetwork(text) ?? []);
}

/** Whether listing `network` allows any address that would otherwise be blocked. */
export function widensPolicy(network: IpNetwork): boolean {
  return TABLE.filter(({ verdict }) => verdict === 'private' || verdict === 'service').some(
    (row) => (network.bits < row.bits ? covers(network, row.prefix) : covers(row, network.prefix)),
  );
}

/** Why `address` (any textual form) must not be connected to, or undefined when it may be. */
export function checkAddress(address: string, allowed: Allowed): AddressRefusal | undefined {
  const bytes = ipToBytes(address);
  if (bytes === undefined) return { label: 'malformed address', optional: false };
  return classify(bytes, allowed);
}

function classify(bytes: Uint8Array, allowed: Allowed): AddressRefusal | undefined {
  const row = TABLE.find((candidate) => covers(candidate, bytes));
  assert(row !== undefined, 'the address policy must have a row for every IP address');
  const { verdict, label } = row;
  if (typeof verdict === 'number') {
    const inner = classify(bytes.subarray(verdict, verdict + 4), allowed);
    return inner === undefined
      ? undefined
      : { ...inner, label: `${label} that embeds a ${inner.label}` };
  }
  if (verdict === 'public') return undefined;
  if (verdict === 'never') return { label, optional: false };
  return isAllowed(bytes, row, allowed) ? undefined : { label, optional: true };
}

function isAllowed(bytes: Uint8Array, row: Row, allowed: Allowed): boolean {
  if (typeof allowed === 'boolean') return allowed;
  const widest = row.verdict === 'service' ? row.bits : 0;
  return allowed.some((network) => network.bits >= widest && covers(network, bytes));
}

function row(cidr: string, verdict: Verdict, label: string): Row {
  const network = parseNetwork(cidr);
  assert(network !== undefined, `${cidr} must be a valid CIDR block`);
  return { ...network, verdict, label };
}
