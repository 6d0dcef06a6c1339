// The gate's rules for identities: the names of people and workloads, which no challenge can prove.
// Only an operator or a token can vouch for one, and only a profile's pattern can allow it.
// Invariant: a common name gets no further as a hostname than a DNS name or an IP address would.

import type { Draft } from '../../../crdt/record.ts';
import type { Identifier } from '../../../lib/names/identifier.ts';
import { chainConstraintError } from '../../../lib/names/name-constraints.ts';
import { hostOf, IDENTITY_TYPES, NAME_TYPES } from '../../../lib/names/name-types.ts';
import { isAmbiguousHostname, wordInCommonName } from '../../../lib/names/person.ts';
import { isSpiffeId } from '../../../lib/names/uri.ts';
import { isForServers, MAIL_PURPOSE } from '../../ca/issuance.ts';
import { allowsIdentities, hasPatternFor, matchesPattern } from '../../ca/name-patterns.ts';
import type { CaPolicy } from '../../ca/policy.ts';
import type { Profile } from '../../ca/profile.ts';
import { exclusionViolation, ruleViolation } from '../orders/rules.ts';
import { type Policy, profileNamed } from '../policy.ts';

/** The account that asks for a certificate, and the CA and the profile that it has chosen. */
export interface Applicant {
  readonly policy: Policy;
  readonly ca: CaPolicy;
  readonly account: Draft;
  readonly profile: string | undefined;
}

/**
 * Whether these rules apply to a manual request. They then cover all of its names, so its email addresses
 * need a pattern and not the settings for S/MIME. An `email:` pattern alone never allows S/MIME.
 */
export function isForIdentities(
  names: readonly Identifier[],
  profile: Profile | undefined,
): boolean {
  const { allowedIdentifiers: patterns = [], terms } = profile ?? {};
  const namesPeople = hasPatternFor(patterns, 'email') && !terms?.purposes.includes(MAIL_PURPOSE);
  const isIdentity = ({ type }: Identifier) =>
    type === 'email' ? namesPeople : IDENTITY_TYPES.includes(type);
  return names.some(isIdentity) || allowsIdentities(patterns);
}

/** Why one certificate cannot have all of these names; undefined if it can. */
export function combinationError(names: readonly Identifier[]): string | undefined {
  if (names.filter(({ type }) => type === 'cn').length > 1) {
    return 'a certificate can have only one common name';
  }
  const uris = names.filter(({ type }) => type === 'uri');
  // X509-SVID §2.
  const isAmbiguous = uris.length > 1 && uris.some(({ value }) => isSpiffeId(value));
  return isAmbiguous ? 'a certificate with a SPIFFE ID can have no other URI' : undefined;
}

/** Why the profile does not allow a name, and what the operator can do; undefined if it does. */
export function patternError({ policy, profile }: Applicant, name: Identifier) {
  const { allowedIdentifiers: patterns = [], terms } = profileNamed(policy, profile) ?? {};
  const shown = `${NAME_TYPES[name.type].label} "${name.value}"`;
  const fix = `choose a profile with a matching "${name.type}:" pattern in allowed_identifiers (CLI: --profile)`;
  if (profile === undefined) return { detail: `the ${shown} requires a profile`, fix };
  if (!matchesPattern(patterns, name)) {
    const mayBeCommonName = !IDENTITY_TYPES.includes(name.type) && hasPatternFor(patterns, 'cn');
    return {
      detail: `the profile "${profile}" does not allow the ${shown}`,
      fix: mayBeCommonName
        ? `${fix}, or issue it as a common name (CLI: cert create --common-name)`
        : fix,
    };
  }
  if (name.type !== 'cn' || terms?.hasCommonName) return undefined;
  const detail = `the profile "${profile}" has no common name`;
  return { detail, fix: 'remove common_name = false from its subject' };
}

/** Why the name policy or the CA's chain rules out a name; undefined if neither does. */
export function identityError(applicant: Applicant, name: Identifier): string | undefined {
  const { policy, ca, account } = applicant;
  // Listing an address's domain for everyone would also open its hostnames to ACME.
  const isListed = name.type === 'email' && patternError(applicant, name) === undefined;
  return (
    chainConstraintError(ca.nameConstraints, name) ??
    (name.type === 'cn'
      ? hostnameError(applicant, name)
      : ruleViolation(policy, account, name, isListed))
  );
}

/** Many TLS clients match the common name against the server's hostname if there is no DNS name. */
function hostnameError(applicant: Applicant, name: Identifier): string | undefined {
  const { policy, ca, account } = applicant;
  const { allowedIdentifiers: patterns, terms } = profileNamed(policy, applicant.profile)!;
  const isServer = isForServers(terms.purposes);
  if (isServer && isAmbiguousHostname(name.value)) {
    return `the common name "${name.value}" could pass for a hostname, so it must be a valid DNS name`;
  }
  const word = wordInCommonName(name.value);
  const host = hostOf(name) ?? (isServer ? word : undefined);
  // In a client certificate, one word is a user name, unless the policy denies a host of that name.
  const error =
    host === undefined
      ? word && exclusionViolation(policy, account, word)
      : (chainConstraintError(ca.nameConstraints, host) ??
        ruleViolation(policy, account, host) ??
        hostPatternError(patterns, host));
  return error && `the common name "${name.value}" could pass for a hostname, and ${error}`;
}

function hostPatternError(patterns: readonly string[], host: Identifier): string | undefined {
  const limitsHosts = hasPatternFor(patterns, 'dns') || hasPatternFor(patterns, 'ip');
  if (!limitsHosts || matchesPattern(patterns, host)) return undefined;
  return `none of the profile's "${host.type}:" patterns matches it`;
}
