// People log in with single sign-on while their groups change, and operators disable some of them.
// An operation's `pick` selects the person (its last digit), their group and the settings (the other
// digits). Under the second settings, Akamu has another client ID, and one group has lost its role.

import { registerMember } from '../../../core/crdt/fields.ts';
import type { RoleMapping } from '../../../core/features/operators/last-login.ts';
import { ROLES } from '../../../core/lib/role.ts';
import type { ValueOf } from '../../../core/modules.ts';
import { bodyOf } from '../../check/response-body.ts';
import { SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import type { Planner } from '../../plan/plan.ts';
import type { EdgeCase, Operator } from '../operator.ts';
import { planActs } from '../operators/plan.ts';

const TIMES = stream('oidc');
const CHOICES = stream('oidc.choices');
const PEOPLE = 10;
const ISSUER = 'https://login.example';
/** Each group gives the role of the same name. */
const GROUPS = [...ROLES, 'visitors'];
const ALL_ROLES = Object.fromEntries(ROLES.map((role) => [role, [role]]));
const SETTINGS = [
  { clientId: 'first', mapping: { issuer: ISSUER, claim: 'groups', roles: ALL_ROLES } },
  {
    clientId: 'second',
    mapping: { issuer: ISSUER, claim: 'groups', roles: { ...ALL_ROLES, ca_ra: [] } },
  },
] as const;
const REVISIT_US = 20 * SECOND;

/**
 * Someone joins, is promoted, loses their groups, returns, and logs in under the new client ID. Then
 * their groups move to UserInfo, which fails at the next login.
 */
export const OIDC_EDGE_CASES: readonly EdgeCase[] = [
  (operator, node, pick) => {
    const account = `newcomer-${pick}`;
    const logins = [['auditor'], ['auditor'], ['ca_ra'], ['visitors'], [], ['auditor']].map(
      (groups) => loginOf(account, nameOf(pick), groups, 0),
    );
    const withGroups = loginOf(account, nameOf(pick), ['auditor'], 1);
    const bare = loginOf(account, nameOf(pick), [], 1);
    operator.inTurn(node, [
      ...logins,
      withGroups,
      { ...bare, claims: [...bare.claims, ...withGroups.claims] },
      { ...bare, userInfoError: 'HTTP 503' },
    ]);
  },
  // Someone is disabled, and tries again under both client IDs.
  (operator, node, pick) => {
    const name = `dismissed-${pick}`;
    const logins = SETTINGS.map((_, settings) => loginOf(name, name, ['auditor'], settings));
    const dismissal = { kind: 'disable-operator', operator: `oidc:${name}` } as const;
    operator.inTurn(node, [logins[0]!, dismissal, ...logins]);
  },
];

/** Each login races with another login of that person, or with a command that disables them. */
export const planOidc: Planner = (draws, options) => {
  const plan = (side: number, operations: readonly string[]) => {
    const planner = planActs(
      ({ ssoPerHour }) => ssoPerHour,
      TIMES,
      (_, { nodes }, count) => {
        const draw = draws.sequence(CHOICES, 2 * count + side);
        const pick =
          draws.below(PEOPLE, TIMES, 1, count) +
          PEOPLE * draw.below(GROUPS.length * SETTINGS.length);
        return { node: draw.below(nodes), operation: draw.pick(operations), with: { pick } };
      },
    );
    return planner(draws, options);
  };
  return [...plan(0, ['oidc-login']), ...plan(1, ['oidc-login', 'oidc-login', 'oidc-disable'])];
};

/** Uses the session on another node at once, under both settings, and on the same node later. */
export function logIn(operator: Operator, node: number, pick: number): void {
  const group = GROUPS[Math.floor(pick / PEOPLE) % GROUPS.length]!;
  const settings = Math.floor(pick / PEOPLE / GROUPS.length) % SETTINGS.length;
  const login = loginOf(`account-${pick % PEOPLE}`, nameOf(pick), [group], settings);
  operator.command(node, login, (reply) => {
    if (reply?.kind !== 'response' || reply.response.status !== 200) return;
    const { id, mark, sinceMs } = bodyOf(reply.response) as ValueOf<'oidc-login'>;
    const proof = { kind: 'session', operator: id, mark, sinceMs } as const;
    const visit = (at: number, mapping: RoleMapping) =>
      operator.command(operator.member(at), { kind: 'identify', proof, mapping });
    for (const { mapping } of SETTINGS) visit(node + 1, mapping);
    operator.later(() => visit(node, login.mapping), REVISIT_US);
  });
}

/** Does nothing unless some node has stored an operator with the person's name. */
export function disable(operator: Operator, node: number, pick: number): void {
  const found = operator.world.cluster
    .flatMap(({ disk }) => disk.select({ kind: 'operator', state: 'active', limit: 100 }))
    .find((record) => registerMember(record, 'made', 'name') === `oidc:${nameOf(pick)}`);
  if (found !== undefined) operator.command(node, { kind: 'disable-operator', operator: found.id });
}

/** As with Entra ID, each client gets its own subject for an account. */
function loginOf(account: string, upn: string, groups: readonly string[], settings: number) {
  const { clientId, mapping } = SETTINGS[settings]!;
  const claims = [{ upn, groups, tid: 'tenant', oid: account }];
  const subject = `${clientId}-${account}`;
  return {
    kind: 'oidc-login',
    issuer: ISSUER,
    clientId,
    subject,
    isPairwise: true,
    claims,
    mapping,
  } as const;
}

/** The last two people have the names of the first two. */
function nameOf(pick: number): string {
  return `person-${(pick % PEOPLE) % (PEOPLE - 2)}`;
}
