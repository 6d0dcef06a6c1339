// What operators may do, as a ladder: each role may do all that those before it may.
// Invariant: names are stored in records and never change.

export const ROLES = ['auditor', 'ca_ra', 'ca_operations', 'administrator'] as const;
export type Role = (typeof ROLES)[number];

export function isRole(text: unknown): text is Role {
  return ROLES.some((role) => role === text);
}

/** Whether `role` may do what takes at least `least`. */
export function mayAct(role: Role, least: Role): boolean {
  return ROLES.indexOf(role) >= ROLES.indexOf(least);
}

/**
 * Whether somebody who is limited to some CAs may see and revoke what `ca` has issued. A CA that was
 * given another key goes on under its id, a dot and a tag.
 */
export function isWithin(cas: readonly string[] | undefined, ca: string): boolean {
  return cas === undefined || cas.includes(ca.split('.', 1)[0]!);
}
