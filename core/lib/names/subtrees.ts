// How the names of each type relate to the base of a subtree in name constraints (RFC 5280 §4.2.1.10).
// Invariant: where verifiers disagree, a name is outside a permitted subtree and inside an excluded one.

import { ipToBytes } from './ip-address.ts';
import { covers, parseNetwork } from './ip-network.ts';
import { domainOf } from './mail-address.ts';
import { hostOfUri } from './uri.ts';

export interface SubtreeRule {
  /** Whether a permitted subtree contains the name. */
  readonly isWithin: (value: string, base: string) => boolean;
  /** Whether any verifier would find the name in an excluded subtree. */
  readonly mayReach: (value: string, base: string) => boolean;
}

/** A base is a name with its subdomains, or only its subdomains if it starts with a dot. */
export const DNS_SUBTREES: SubtreeRule = {
  isWithin: isBelow,
  // Some clients let `*.example.com` pass where `www.example.com` is excluded, others do not.
  mayReach: (value, base) => {
    const isReached = !base.startsWith('.') && base.replace(/^[^.]+/, '*') === value;
    return isBelow(value, base) || isReached;
  },
};

/** A base is a network, such as `10.0.0.0/8`. */
export const IP_SUBTREES: SubtreeRule = { isWithin: isInNetwork, mayReach: isInNetwork };

/** A base is an address, a domain, or a leading dot for all subdomains. */
export const MAIL_SUBTREES: SubtreeRule = {
  isWithin: isOfDomain,
  // Most mail servers ignore case, and so does validation. Some clients read an empty base as "all".
  mayReach: (value, base) => base === '' || isOfDomain(value.toLowerCase(), base.toLowerCase()),
};

/** A base is a host, or a leading dot for all subdomains. Any base rules out a URI without a DNS name. */
export const URI_SUBTREES: SubtreeRule = {
  isWithin: (value, base) => {
    const host = hostOfUri(value);
    return host !== undefined && matchesHost(host, base);
  },
  // Go reads a base as it does for DNS names.
  mayReach: (value, base) => {
    const host = hostOfUri(value);
    return host === undefined || isBelow(host, base);
  },
};

function isBelow(value: string, base: string): boolean {
  if (base === '') return true;
  return base.startsWith('.') ? value.endsWith(base) : value === base || value.endsWith(`.${base}`);
}

function isInNetwork(value: string, base: string): boolean {
  const network = parseNetwork(base);
  const bytes = ipToBytes(value);
  return network !== undefined && bytes !== undefined && covers(network, bytes);
}

/** Only the domain is compared case-insensitively. */
function isOfDomain(address: string, base: string): boolean {
  if (!base.includes('@')) return matchesHost(domainOf(address), base.toLowerCase());
  const domain = domainOf(base);
  return address === base.slice(0, -domain.length) + domain.toLowerCase();
}

/** Matches only the base itself, or only its subdomains if it starts with a dot. */
function matchesHost(host: string, base: string): boolean {
  return base.startsWith('.') ? host.endsWith(base) : host === base;
}
