// Which names the certificates above a leaf let it have (RFC 5280 §4.2.1.10). Every client refuses a
// certificate for another name, so no such order may begin.
// Invariant: whoever checks the chain, whatever they make of a wildcard, accepts what passes here.
// Never here: reading them from a certificate (server/ca/chain-limits.ts).

import type { Identifier } from './identifier.ts';
import { ipToBytes } from './ip-address.ts';
import { covers, parseNetwork } from './ip-network.ts';
import { domainOf } from './mail-address.ts';

/** Types of names that have others below them. */
type Constrained = 'dns' | 'ip' | 'email';

/**
 * By type of name: DNS names with all below them, networks such as `10.0.0.0/8`; and of mail an address,
 * a domain, or with a dot before it all domains below.
 */
export type Subtrees = { readonly [type in Constrained]?: readonly string[] };

/** What one certificate says. */
export interface NameConstraints {
  /** A type that is absent is not limited. */
  readonly permitted: Subtrees;
  readonly excluded: Subtrees;
}

/** Why a CA below these certificates cannot certify a name; undefined when it can. */
export function constraintAgainst(
  above: readonly NameConstraints[],
  name: Identifier,
): string | undefined {
  const objection = objectionTo(above, name);
  return (
    objection && `the CA certificate's name constraints do not allow "${name.value}": ${objection}`
  );
}

/** What is allowed in place of a name that is not within all of these, such as `only "a.example"`. */
export function objectionTo(
  limits: readonly NameConstraints[],
  { type, value }: Identifier,
): string | undefined {
  if (type !== 'dns' && type !== 'ip' && type !== 'email') return undefined;
  for (const { permitted, excluded } of limits) {
    const allowed = permitted[type];
    if (allowed !== undefined && !allowed.some((base) => isWithin[type](value, base))) {
      return allowed.length === 0
        ? 'no names of this type are permitted'
        : `permitted names are ${listed(allowed)}`;
    }
    const denied = excluded[type]?.find((base) => mayReach[type](value, base));
    if (denied !== undefined) return `"${denied}" is excluded`;
  }
  return undefined;
}

type Relation = { readonly [type in Constrained]: (value: string, base: string) => boolean };

const isWithin: Relation = { dns: isBelow, ip: isInNetwork, email: isOfDomain };

/** Some clients let `*.example.com` pass where `www.example.com` is excluded, others do not. */
const mayReach: Relation = {
  dns: (value, base) => {
    const isReached = !base.startsWith('.') && base.replace(/^[^.]+/, '*') === value;
    return isBelow(value, base) || isReached;
  },
  ip: isInNetwork,
  // Most mail servers ignore case, and so does validation. Some clients read an empty base as "all".
  email: (value, base) => base === '' || isOfDomain(value.toLowerCase(), base.toLowerCase()),
};

/** Without labels in front it is the base itself, unless that begins with a dot, as many write it. */
function isBelow(value: string, base: string): boolean {
  if (base === '') return true;
  return base.startsWith('.') ? value.endsWith(base) : value === base || value.endsWith(`.${base}`);
}

function isInNetwork(value: string, base: string): boolean {
  const network = parseNetwork(base);
  const bytes = ipToBytes(value);
  return network !== undefined && bytes !== undefined && covers(network, bytes);
}

/** Only a domain is told apart without its case. */
function isOfDomain(address: string, base: string): boolean {
  if (base.includes('@')) {
    const domain = domainOf(base);
    return address === base.slice(0, -domain.length) + domain.toLowerCase();
  }
  const domain = domainOf(address);
  const wanted = base.toLowerCase();
  return wanted.startsWith('.') ? domain.endsWith(wanted) : domain === wanted;
}

/** The first few. */
function listed(bases: readonly string[]): string {
  const more = bases.length > 5 ? ` and ${bases.length - 5} more` : '';
  return (
    bases
      .slice(0, 5)
      .map((base) => `"${base}"`)
      .join(', ') + more
  );
}
