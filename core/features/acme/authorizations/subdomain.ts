// Subdomain authorizations (RFC 9444); authorization.ts creates and reuses them.
// Invariant: only DNS challenges can authorize subdomains, and only if the operator allows it. CAA
// is still checked for each name.

import type { Json, JsonObject } from '../../../lib/json.ts';
import {
  type Identifier,
  identifierKey,
  isWildcard,
  readDnsName,
} from '../../../lib/names/identifier.ts';
import { isForDomains } from '../contract/validation.ts';
import { ACME_LIMITS } from '../limits.ts';
import type { Policy } from '../policy.ts';
import { optionalBoolean, optionalString } from '../web/payload-members.ts';
import { malformed } from '../web/problem.ts';

/** An authorization that would cover a name: its `nameKey` and its identifier's value. */
export interface Cover {
  readonly key: string;
  readonly value: string;
}

export function offersSubdomains({ allowsSubdomains, challengeTypes }: Policy): boolean {
  return allowsSubdomains === true && challengeTypes.some(isForDomains);
}

/**
 * The name's own authorization, then those of its parent domains, closest first. Domains with many
 * labels are skipped: an order can have 100 names of 127 labels, and each costs a lookup.
 */
export function coveringAuthorizations(policy: Policy, name: Identifier): readonly Cover[] {
  const own = { key: identifierKey(name), value: name.value };
  if (name.type !== 'dns' || isWildcard(name) || !offersSubdomains(policy)) return [own];
  const domains: Cover[] = [];
  for (let at = name.value.length; at > 0 && domains.length < ACME_LIMITS.domainLabels;) {
    at = name.value.lastIndexOf('.', at - 1);
    const value = name.value.slice(at + 1);
    domains.push({ key: domainKey(value), value });
  }
  return [own, ...domains.reverse()];
}

/** The `nameKey` of an authorization for a domain and all its subdomains. */
export function domainKey(domain: string): string {
  return `dns:.${domain}`;
}

/** §4.2: whether a pre-authorization is to cover subdomains. */
export function wantsSubdomains(policy: Policy, identifier: Json | undefined): boolean {
  const isWanted = optionalBoolean(identifier as JsonObject, 'subdomainAuthAllowed') === true;
  return isWanted && offersSubdomains(policy);
}

/**
 * §4.3: the parent domain that the client wants to validate instead of the name. Undefined if it
 * names none or the feature is disabled. Throws malformed if it is not a parent domain.
 */
export function ancestorOf(policy: Policy, entry: Json, name: Identifier): string | undefined {
  const text = optionalString(entry as JsonObject, 'ancestorDomain');
  if (text === undefined) return undefined;
  const reading = readDnsName(text);
  const domain = reading.ok && !isWildcard(reading.value) ? reading.value.value : undefined;
  if (name.type !== 'dns' || domain === undefined || !name.value.endsWith(`.${domain}`)) {
    const detail =
      `"ancestorDomain" is "${text.slice(0, 260)}", ` +
      `which is not a parent domain of "${name.value}"`;
    throw malformed(detail);
  }
  return offersSubdomains(policy) && !isWildcard(name) ? domain : undefined;
}
