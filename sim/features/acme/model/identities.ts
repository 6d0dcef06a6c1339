// The reference model for the names of people and workloads (docs/topics/identities.md).
// The rules in model.ts apply.
// Misses: common names that are IP addresses, wildcards or internationalized hostnames. No simulated
// policy has allowed names for everyone, or a profile that is only for email addresses.

import type { Profile } from '../../../../core/features/ca/profile.ts';
import { type Identifier, identifierKey } from '../../../../core/lib/names/identifier.ts';
import { SERVER_AUTH } from '../profiles.ts';

/** The types of name that only a profile's pattern can allow. */
const IDENTITY = /^(?:cn|uri|upn):/;

export function isIdentity(name: Identifier): boolean {
  return IDENTITY.test(identifierKey(name));
}

/** Whether a profile is for identities, so that even its email addresses need only a pattern. */
export function hasIdentityPatterns(profile: Profile | undefined): profile is Profile {
  return profile?.allowedIdentifiers.some((pattern) => IDENTITY.test(pattern)) === true;
}

/** No simulated pattern has alternatives, so its type can be matched as a part of it. */
export function hasPattern({ allowedIdentifiers }: Profile, name: Identifier): boolean {
  return allowedIdentifiers.some((text) => new RegExp(`^${text}$`).test(identifierKey(name)));
}

/** The hostname that a common name passes for. One word does so only in a server's certificate. */
export function hostnameIn({ type, value }: Identifier, profile?: Profile): Identifier | undefined {
  const text = value.toLowerCase().replace(/\.$/, '');
  const isHostname = text.includes('.') || profile?.terms.purposes.includes(SERVER_AUTH);
  const passes = type === 'cn' && /^[\w.-]+$/.test(text) && isHostname;
  return passes ? { type: 'dns', value: text } : undefined;
}
