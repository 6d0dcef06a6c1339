// Checks names against the name constraints of a CA's chain (RFC 5280 §4.2.1.10). Clients reject a
// certificate that violates them, so such orders are rejected up front. The constraints are parsed
// in server/features/ca/authority/chain/limits.ts.
// Invariant: every verifier accepts a name that passes here, however it treats wildcards.

import type { Identifier } from './identifier.ts';
import { ipToBytes } from './ip-address.ts';
import { covers, parseNetwork } from './ip-network.ts';
import { domainOf } from './mail-address.ts';

/** The identifier types that can be constrained. */
type Constrained = 'dns' | 'ip' | 'email';

/**
 * Subtrees by type. DNS: a name with its subdomains. IP: a network such as `10.0.0.0/8`. Email: an
 * address, a domain, or a leading dot for all subdomains.
 */
export type Subtrees = { readonly [type in Constrained]?: readonly string[] };

/** The constraints of one certificate. */
export interface NameConstraints {
  /** A type that is absent is unconstrained. */
  readonly permitted: Subtrees;
  readonly excluded: Subtrees;
}

/** Why a chain with these constraints cannot certify a name; undefined if it can. */
export function chainConstraintError(
  constraints: readonly NameConstraints[],
  name: Identifier,
): string | undefined {
  const violation = constraintViolation(constraints, name);
  return (
    violation && `the CA certificate's name constraints do not allow "${name.value}": ${violation}`
  );
}

/** Describes the first constraint that a name violates; undefined if there is none. */
export function constraintViolation(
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

/** Matches the base and its subdomains, or only subdomains if the base starts with a dot. */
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
  if (base.includes('@')) {
    const domain = domainOf(base);
    return address === base.slice(0, -domain.length) + domain.toLowerCase();
  }
  const domain = domainOf(address);
  const wanted = base.toLowerCase();
  return wanted.startsWith('.') ? domain.endsWith(wanted) : domain === wanted;
}

/** Quotes the first five and counts the rest. */
function listed(bases: readonly string[]): string {
  const more = bases.length > 5 ? ` and ${bases.length - 5} more` : '';
  return (
    bases
      .slice(0, 5)
      .map((base) => `"${base}"`)
      .join(', ') + more
  );
}
