// What the identity provider said at a person's last login: who they are, and what gave their role.
// Invariant: a session is judged by the settings in use now, not by those of its login.
// Never here: reading claims (core/features/oidc).

import { flag, list, object, optional, type TypeOf, text, time } from '../../crdt/shape.ts';
import type { Role } from '../../lib/role.ts';
import { DAY_MS } from '../../lib/time.ts';

/** A session's maximum lifetime regardless of activity, so a stolen cookie cannot be kept alive. */
export const MAX_SESSION_MS: number = DAY_MS;

export const LAST_LOGIN = object({
  atMs: time,
  clientId: text,
  subject: text,
  /** Whether each client gets its own subject for a person (OpenID Connect Core §8). */
  isPairwise: flag,
  /** Identifies the person to every client. */
  stableId: optional(text),
  /** A verified email address, or a user principal name. */
  address: optional(text),
  claim: text,
  /** The values of that claim that gave the role. Empty if the login was denied. */
  values: list(text),
  /** The ID token alone did not give the role. Absent after a denial, and before release 0.7. */
  needsUserInfo: optional(flag),
});

export type LastLogin = TypeOf<typeof LAST_LOGIN>;
export type Identity = Omit<LastLogin, 'atMs' | 'claim' | 'values' | 'needsUserInfo'>;

/** The settings that decide who gets which role. */
export interface RoleMapping {
  readonly issuer: string;
  readonly claim: string;
  /** The values of that claim that give each role. */
  readonly roles: { readonly [role in Role]?: readonly string[] | undefined };
}

interface SsoOperator {
  readonly role: Role | 'unknown';
  readonly ssoIssuer?: string;
  readonly lastLogin?: LastLogin;
}

/** `mapping` is undefined if single sign-on is off. A login that was not recorded gives no role. */
export function stillGivesRole(
  mapping: RoleMapping | undefined,
  { role, ssoIssuer, lastLogin }: SsoOperator,
): boolean {
  if (mapping === undefined || lastLogin === undefined || role === 'unknown') return false;
  if (mapping.issuer !== ssoIssuer || mapping.claim !== lastLogin.claim) return false;
  return lastLogin.values.some((value) => mapping.roles[role]?.includes(value));
}

/** Whether the stable IDs of two identities from one issuer show that they are one person. */
export function isSamePerson(a: Identity, b: Identity): boolean {
  if (a.stableId === undefined || a.stableId !== b.stableId) return false;
  return a.clientId !== b.clientId || a.subject === b.subject;
}

/**
 * Also true if subjects and stable IDs cannot be compared, and the addresses match. That is enough to
 * keep a disabled person out, but not to admit anyone, because an address can be reassigned.
 */
export function mayBeSamePerson(a: Identity, b: Identity): boolean {
  const isComparable = a.clientId === b.clientId || !a.isPairwise || (a.stableId && b.stableId);
  if (isComparable) return isSamePerson(a, b);
  return a.address !== undefined && a.address.toLowerCase() === b.address?.toLowerCase();
}
