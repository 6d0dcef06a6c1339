// The profiles that simulated nodes offer. A reload changes what one of them says, on one node at a time,
// so that an order made before is issued for by nodes that would say something else by now.
// Invariant: the names are the same on all nodes at all times.

import type { Policy } from '../../core/contract/policy.ts';
import type { Profile } from '../../core/contract/profile.ts';
import type { Json } from '../../core/lib/json.ts';
import { withClosedNames } from './rules.ts';

const HOUR_MS = 3_600_000;
/** The external account keys whose accounts may choose the profile `closed`. */
export const ADMITTED: readonly string[] = ['kid-0', 'kid-shared'];

/** What clients ask for; there is no profile `unknown`. */
export const CHOICES = ['none', 'short', 'closed', 'unknown'] as const;
/** Where there are rules, a profile for hosts with a name and with one of these kinds of keys. */
export const KEYED = 'keyed';
export const KEY_TYPES: readonly string[] = ['ec:P-256', 'ed25519'];

export function profilesOf(hours: number, hasKeyed = false): ReadonlyMap<string, Profile> {
  const terms = {
    ca: 'default',
    validityMs: hours * HOUR_MS,
    keyUsages: ['digitalSignature'],
    purposes: ['1.3.6.1.5.5.7.3.1'],
    subject: { organization: `${hours} hours` },
    hasCommonName: false,
    isRevocable: false,
  } as const;
  const short = {
    description: 'for some hours',
    terms,
    allowedIdentifiers: [],
    allowedBindings: [],
    allowedAccounts: [],
  };
  const keyed: Profile = {
    ...short,
    terms: { ...terms, keyTypes: KEY_TYPES },
    allowedIdentifiers: ['dns:.*'],
  };
  return new Map<string, Profile>([
    ['short', short],
    ['closed', { ...short, allowedBindings: ADMITTED }],
    ...(hasKeyed ? ([[KEYED, keyed]] as const) : []),
  ]);
}

/**
 * The policy after a reload; `profileHours` is how long certificates of the profiles last, `closedNames`
 * how many of the names that several clients have nobody may order any more.
 */
export function reloaded(
  policy: Policy,
  { profileHours, closedNames, otherSecrets, ...changes }: { readonly [member: string]: Json },
): Policy {
  const isKeyed = policy.profiles?.has(KEYED);
  const profiles =
    profileHours === undefined ? policy.profiles : profilesOf(Number(profileHours), isKeyed);
  const next = {
    ...policy,
    ...(changes as Partial<Policy>),
    ...(profiles && { profiles }),
    ...(otherSecrets === true && { eabKeys: withOtherSecrets(policy) }),
  };
  return closedNames === undefined ? next : withClosedNames(next, Number(closedNames));
}

/** Somebody has made the external account keys of this node anew, and of no other. */
function withOtherSecrets({ eabKeys }: Policy): Policy['eabKeys'] {
  return new Map([...eabKeys].map(([kid, secret]) => [kid, secret.map((byte) => byte + 1)]));
}
