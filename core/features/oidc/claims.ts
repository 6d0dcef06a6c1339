// Derives a person's role from the provider's claims, or explains why they give none.
// Invariant: there is no default role, values match exactly, and an unverified email address is
// never used.

import { type Claims, hasClaim, valuesOf, whyIgnored } from '../../lib/claims.ts';
import { isJsonObject, type JsonObject } from '../../lib/json.ts';
import { mayAct, ROLES, type Role } from '../../lib/role.ts';
import { type Refusal, refusal } from '../../runtime/result.ts';
import type { RoleMapping } from '../operators/last-login.ts';

export interface Match {
  readonly role: Role;
  /** The values of the claim that give this role. */
  readonly values: readonly string[];
}

/** These describe the token and not the person, so an error does not list them. */
const PROTOCOL_CLAIMS = new Set(
  'iss aud exp iat nbf jti nonce azp sid typ acr amr auth_time at_hash c_hash'.split(' '),
);
const MAX_LISTED_CLAIMS = 25;
/** Keycloak's `resource_access.CLIENT.roles` has three levels. */
const MAX_DEPTH = 5;

/** The highest role that the claims give, or an explanation for operators. */
export function matchRole(claims: Claims, { claim, roles }: RoleMapping): Match | Refusal {
  const sent = valuesOf(claims, claim);
  const matches = ROLES.map((role) => {
    return { role, values: sent.filter((value) => roles[role]?.includes(value)) };
  });
  const highest = matches.findLast(({ values }) => values.length > 0);
  if (highest !== undefined) return highest;
  const [cause, fix] = explainDenial(claims, claim, sent);
  const error = `${describeClaims(claims)}, but ${cause}`;
  return refusal('permission_denied', error, fix, { hasNoRole: true });
}

/** Whether the ID token alone gives at least this role. */
export function idTokenGives(claims: Claims, mapping: RoleMapping, role: Role): boolean {
  const match = matchRole(claims.slice(0, 1), mapping);
  return 'role' in match && mayAct(match.role, role);
}

function explainDenial(
  claims: Claims,
  claim: string,
  values: readonly string[],
): readonly [cause: string, fix: string] {
  if (values.length > 0) {
    return [
      `no value of the "${claim}" claim gives a role: ${values.join(', ')}`,
      'if they should have access, check role_claim and [oidc.roles]',
    ];
  }
  const cause = whyIgnored(claims, claim);
  if (cause !== undefined) {
    const fix =
      claim === 'email'
        ? 'have the provider verify the address, or set role_claim in [oidc] to another claim'
        : 'have the provider send only the groups that are assigned to this application';
    return [cause, fix];
  }
  if (hasClaim(claims, claim)) {
    return [
      `the "${claim}" claim is not a string or a list of strings`,
      'set role_claim in [oidc] to the full name of a list, such as "realm_access.roles"',
    ];
  }
  return [
    `the "${claim}" claim is missing or empty`,
    'if they should have access, check scopes and role_claim in [oidc]; ' +
      'the provider must put the claim in the ID token or in UserInfo, not only in the access token',
  ];
}

/** Names only: the values may be personal, and this text goes into the audit log. */
function describeClaims(claims: Claims): string {
  const all = new Set(claims.flatMap((source) => claimNames(source)));
  const names = [...all].filter((name) => !PROTOCOL_CLAIMS.has(name));
  const more = names.length > MAX_LISTED_CLAIMS ? ', …' : '';
  return `the provider sent the claims [${names.slice(0, MAX_LISTED_CLAIMS).join(', ')}${more}]`;
}

/** As `role_claim` would spell them. */
function claimNames(parent: JsonObject, depth = 1): readonly string[] {
  return Object.entries(parent).flatMap(([name, value]) => {
    if (!isJsonObject(value) || depth === MAX_DEPTH) return [name];
    const inner = claimNames(value, depth + 1).slice(0, MAX_LISTED_CLAIMS);
    return inner.map((each) => `${name}.${each}`);
  });
}
