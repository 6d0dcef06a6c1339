// Checks logins with single sign-on, and the sessions that they open.
// Detects: two operators for one person, or one for two; a login of someone whom the node knows to
// be disabled; a role that the login's group does not give, even after a merge; a deleted person.
// Misses: a login that is wrongly refused. `disabled-operators` checks that sessions end.

import { storedStatus } from '../../../core/crdt/fields.ts';
import type { Login } from '../../../core/features/oidc/login.ts';
import type { ValueOf } from '../../../core/modules.ts';
import type { Checker } from '../../check/checker.ts';
import { recordFinding } from '../../check/explanation.ts';
import { bodyOf } from '../../check/response-body.ts';
import { type Held, perWrite } from '../../check/writes.ts';
import type { Command } from '../../world/types.ts';

type Admitted = ValueOf<'oidc-login'>;

const INVARIANT = 'a person is one operator, with the role of their login';

export function singleSignOn(): Checker {
  const ids = new Map<string, string>();
  const subjects = new Map<string, string>();
  const sessionRoles = new Map<string, string>();

  const judgeLogin = ({ subject, claims }: Login, admitted: Admitted, held: Held) => {
    const { id, role, mark, sinceMs } = admitted;
    if ((ids.get(subject) ?? id) !== id) return `gives ${subject} a second operator`;
    if ((subjects.get(id) ?? subject) !== subject) return `admits ${subject} as someone else`;
    ids.set(subject, id);
    subjects.set(id, subject);
    sessionRoles.set(`${id} ${mark} ${sinceMs}`, role);
    const record = held({ kind: 'operator', id });
    if (record === undefined || storedStatus(record, 'status') !== 'active') {
      return `admits ${subject}, who is not an active operator`;
    }
    const group = String(claims[0]?.['groups']);
    return role === group ? undefined : `admits ${subject} of the group ${group} as ${role}`;
  };

  const judgeUse = (command: Command, { id, role }: Admitted) => {
    if (command.kind === 'delete-operator') return 'deletes a person, who could then log in again';
    if (command.kind !== 'identify' || command.proof.kind !== 'session') return undefined;
    const given = sessionRoles.get(`${id} ${command.proof.mark} ${command.proof.sinceMs}`);
    return role === given ? undefined : `lets a session of ${given} act as ${role}`;
  };

  const hooks = perWrite((node, world) => ({
    reply: ({ input, response, after }) => {
      if (input.kind !== 'command' || response.status !== 200) return undefined;
      const { command } = input;
      if (!['oidc-login', 'identify', 'delete-operator'].includes(command.kind)) return undefined;
      const body = bodyOf(response) as Admitted;
      const isLogin = command.kind === 'oidc-login';
      if (!isLogin && !subjects.has(body.id)) return undefined;
      world.judged();
      const error = isLogin ? judgeLogin(command, body, after) : judgeUse(command, body);
      if (error === undefined) return undefined;
      return recordFinding(world, INVARIANT, node, { kind: 'operator', id: body.id }, error);
    },
  }));
  return { name: 'single-sign-on', assumesHonestPeers: true, ...hooks };
}
