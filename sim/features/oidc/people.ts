// People log in with single sign-on while their groups change, and operators disable some of them.
// An operation's `pick` selects the person (its last digit) and their group (the other digits).

import { registerMember } from '../../../core/crdt/fields.ts';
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
const MAPPING = { claim: 'groups', roles: Object.fromEntries(ROLES.map((role) => [role, [role]])) };
const REVISIT_US = 20 * SECOND;

/** Someone joins, is promoted, loses their groups and returns. */
export const OIDC_EDGE_CASES: readonly EdgeCase[] = [
  (operator, node, pick) => {
    const logins = [['auditor'], ['auditor'], ['ca_ra'], ['visitors'], [], ['auditor']].map(
      (groups) => {
        const claims = [{ name: nameOf(pick), groups }];
        const person = { issuer: ISSUER, subject: `newcomer-${pick}`, claims, mapping: MAPPING };
        return { kind: 'oidc-login', ...person } as const;
      },
    );
    operator.inTurn(node, logins);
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
        const pick = draws.below(PEOPLE, TIMES, 1, count) + PEOPLE * draw.below(GROUPS.length);
        return { node: draw.below(nodes), operation: draw.pick(operations), with: { pick } };
      },
    );
    return planner(draws, options);
  };
  return [...plan(0, ['oidc-login']), ...plan(1, ['oidc-login', 'oidc-login', 'oidc-disable'])];
};

/** Uses the session on another node at once, and on the same node later. */
export function logIn(operator: Operator, node: number, pick: number): void {
  const group = GROUPS[Math.floor(pick / PEOPLE) % GROUPS.length]!;
  const claims = [{ name: nameOf(pick), groups: [group] }];
  const login = { issuer: ISSUER, subject: `subject-${pick % PEOPLE}`, claims, mapping: MAPPING };
  operator.command(node, { kind: 'oidc-login', ...login }, (reply) => {
    if (reply?.kind !== 'response' || reply.response.status !== 200) return;
    const { id, mark, sinceMs } = bodyOf(reply.response) as ValueOf<'oidc-login'>;
    const proof = { kind: 'session', operator: id, mark, sinceMs } as const;
    const visit = (at: number) =>
      operator.command(operator.member(at), { kind: 'identify', proof });
    visit(node + 1);
    operator.later(() => visit(node), REVISIT_US);
  });
}

/** Does nothing unless some node has stored an operator with the person's name. */
export function disable(operator: Operator, node: number, pick: number): void {
  const found = operator.world.cluster
    .flatMap(({ disk }) => disk.select({ kind: 'operator', state: 'active', limit: 100 }))
    .find((record) => registerMember(record, 'made', 'name') === `oidc:${nameOf(pick)}`);
  if (found !== undefined) operator.command(node, { kind: 'disable-operator', operator: found.id });
}

/** The last two people have the names of the first two. */
function nameOf(pick: number): string {
  return `person-${(pick % PEOPLE) % (PEOPLE - 2)}`;
}
