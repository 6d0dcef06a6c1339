// Derives a person's role and name from the provider's claims.
// Invariant: there is no default role, values match exactly, and an unverified email address is
// never used.

import { isJsonObject, type Json, type JsonObject, ownValue } from '../../lib/json.ts';
import { ROLES, type Role } from '../../lib/role.ts';
import { type Refusal, refusal } from '../../runtime/result.ts';

/** Those of the ID token, and of the UserInfo response. Providers differ in what they put where. */
export type Claims = readonly JsonObject[];

export interface RoleMapping {
  readonly claim: string;
  /** The values of that claim that give each role. */
  readonly roles: { readonly [role in Role]?: readonly string[] | undefined };
}

const NAME_CLAIMS = ['email', 'preferred_username', 'name'];

/** The highest role that the claims give, or why they give none. */
export function roleFor(claims: Claims, { claim, roles }: RoleMapping): Role | Refusal {
  const values = valuesOf(claims, claim);
  const role = ROLES.findLast((each) => roles[each]?.some((value) => values.includes(value)));
  if (role !== undefined) return role;
  if (values.length === 0) return explainMissing(claims, claim);
  return denied(
    `no value of the "${claim}" claim gives a role: ${values.join(', ')}`,
    'ask an administrator for access, or to check [oidc.roles]',
  );
}

export function displayName(claims: Claims): string | undefined {
  return NAME_CLAIMS.flatMap((claim) => valuesOf(claims, claim))[0];
}

function explainMissing(claims: Claims, claim: string): Refusal {
  if (claim === 'email' && claims.some(({ email }) => email !== undefined)) {
    return denied(
      'the provider has not verified your email address',
      'verify it there, then log in again',
    );
  }
  // A distributed claim (OpenID Connect Core §5.6.2), which Entra ID sends above 200 groups.
  if (claims.some((source) => member(source['_claim_names'], claim) !== undefined)) {
    return denied(
      `the provider sent a link in place of the "${claim}" claim, as it does for too many groups`,
      'have the provider send only the groups that are assigned to this application',
    );
  }
  return denied(
    `the "${claim}" claim is missing or empty`,
    'ask an administrator for access, or to check scopes and role_claim in [oidc]',
  );
}

function valuesOf(claims: Claims, claim: string): readonly string[] {
  const sources = claim === 'email' ? claims.filter(hasVerifiedEmail) : claims;
  const values = sources.flatMap((source) => {
    // A name with dots is either a URL, or a path such as realm_access.roles.
    return member(source, claim) ?? claim.split('.').reduce(member, source);
  });
  return [...new Set(values)].filter((each): each is string => typeof each === 'string' && !!each);
}

/** Some providers send the flag as a string. */
function hasVerifiedEmail({ email_verified: flag }: JsonObject): boolean {
  return flag === true || flag === 'true';
}

function member(parent: Json | undefined, name: string): Json | undefined {
  return isJsonObject(parent) ? ownValue(parent, name) : undefined;
}

function denied(error: string, fix: string): Refusal {
  return refusal('permission_denied', error, fix);
}
