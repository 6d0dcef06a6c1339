// The syntax of grants: the names that an EAB key's accounts get without a challenge. A grant is one
// DNS name, `*.domain` for everything below a domain, or an IP address or network.
// Invariant: no grant covers an email address or a device.

import type { Reading } from '../../../lib/json.ts';
import { type Identifier, readDnsName } from '../../../lib/names/identifier.ts';
import { canonicalIp, ipToBytes, mappedIpv4 } from '../../../lib/names/ip-address.ts';
import { covers, networkText, parseNetwork, withoutHost } from '../../../lib/names/ip-network.ts';

/** Parses a grant that an operator typed, and returns its canonical form. */
export function readGrant(text: string): Reading<string> {
  const network = parseNetwork(text);
  if (network === undefined) {
    const name = readDnsName(text);
    return name.ok ? { ok: true, value: name.value.value } : name;
  }
  const address = canonicalIp(text.split('/')[0]!)!;
  if (mappedIpv4(address) !== undefined) {
    return { ok: false, reason: `"${text}" is IPv4-mapped, so clients cannot order it` };
  }
  // 10.0.0.5/8 may mean one host or sixteen million.
  const canonical = networkText(withoutHost(network));
  if (canonical !== networkText(network)) {
    return { ok: false, reason: `"${text}" has host bits set: write ${address} or ${canonical}` };
  }
  return { ok: true, value: text.includes('/') ? canonical : address };
}

export function grantCovers(grant: string, { type, value }: Identifier): boolean {
  if (type === 'dns') {
    return grant.startsWith('*.') ? value.endsWith(grant.slice(1)) : value === grant;
  }
  const network = type === 'ip' ? parseNetwork(grant) : undefined;
  return network !== undefined && covers(network, ipToBytes(value)!);
}
