// Defects in logins with single sign-on.

import { type Mutant, onCommand } from '../../check/mutant.ts';

const COMMON = {
  catchers: ['single-sign-on'],
  seeds: 4,
  options: { clients: 0, ssoPerHour: 3600 },
};

export const MUTANTS: readonly Mutant[] = [
  {
    ...COMMON,
    name: 'identifies SSO users by name instead of subject',
    what: "a login derives the operator's ID from the name claim",
    build: onCommand('oidc-login', ({ claims }) => ({ subject: String(claims[0]?.['name']) })),
  },
  {
    ...COMMON,
    name: 'gives a role to an unmapped SSO group',
    what: 'a group that is not in the role mapping gets the auditor role',
    build: onCommand('oidc-login', ({ mapping: { claim, roles } }) => ({
      mapping: { claim, roles: { ...roles, auditor: ['auditor', 'visitors'] } },
    })),
  },
];
