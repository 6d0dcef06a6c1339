// Checks logins with single sign-on, and the sessions that they open.
// Detects: a new operator for a person whom the node knows, or one operator for two people; a login
// of someone whom the node knows to be disabled, under any client ID; a role that the login's group
// does not give, even after a merge; a session whose role the settings no longer give; a deleted person.
// Misses: a login that is wrongly refused. `disabled-operators` checks that sessions end.
// First logins under two client IDs that overlap, on one node or on two, create an operator each.

import { storedStatus } from '../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import type { Login } from '../../../core/features/oidc/login.ts';
import type { ValueOf } from '../../../core/modules.ts';
import type { Checker } from '../../check/checker.ts';
import { recordFinding } from '../../check/explanation.ts';
import { bodyOf } from '../../check/response-body.ts';
import { type Held, perWrite } from '../../check/writes.ts';
import type { Command } from '../../world/types.ts';
import type { NodeView } from '../../world/world.ts';

type Admitted = ValueOf<'oidc-login'>;

const INVARIANT = 'a person is one operator, with the role of their login';

export function singleSignOn(): Checker {
  /** By account. */
  const ids = new Map<string, Set<string>>();
  const accounts = new Map<string, string>();
  const sessionRoles = new Map<string, string>();

  /** For each login, the account's operators that the node had stored when it arrived. */
  const knownAtArrival = new WeakMap<Login, readonly StoredRecord[]>();

  const noteArrival = (login: Login, { disk }: NodeView) => {
    const stored = [...(ids.get(accountOf(login)) ?? [])].flatMap(
      (id) => disk.get('operator', id) ?? [],
    );
    knownAtArrival.set(
      login,
      stored.filter((each) => 'login' in each.fields),
    );
  };

  const judgeLogin = (login: Login, admitted: Admitted, before: Held, after: Held) => {
    const { id, role, mark, sinceMs } = admitted;
    const account = accountOf(login);
    if ((accounts.get(id) ?? account) !== account) return `admits ${account} as someone else`;
    const known = knownAtArrival.get(login) ?? [];
    ids.getOrInsert(account, new Set()).add(id);
    accounts.set(id, account);
    sessionRoles.set(`${id} ${mark} ${sinceMs}`, role);
    if (known.length > 0 && before({ kind: 'operator', id }) === undefined) {
      return `gives ${account} a second operator`;
    }
    const records = [after({ kind: 'operator', id }), ...known];
    if (records.some((each) => !each || storedStatus(each, 'status') !== 'active')) {
      return `admits ${account}, who is not an active operator`;
    }
    const group = String(login.claims.at(-1)?.['groups']);
    return role === group ? undefined : `admits ${account} of the group ${group} as ${role}`;
  };

  const judgeUse = (command: Command, { id, role }: Admitted) => {
    if (command.kind === 'delete-operator') return 'deletes a person, who could then log in again';
    if (command.kind !== 'identify' || command.proof.kind !== 'session') return undefined;
    if (!command.mapping?.roles[role]?.includes(role)) {
      return `lets a session act as ${role}, which the settings no longer give`;
    }
    const given = sessionRoles.get(`${id} ${command.proof.mark} ${command.proof.sinceMs}`);
    return role === given ? undefined : `lets a session of ${given} act as ${role}`;
  };

  const hooks = perWrite((node, world) => ({
    step: ({ input }) => {
      if (input.kind === 'command' && input.command.kind === 'oidc-login')
        noteArrival(input.command, world.nodes[node]!);
    },
    reply: ({ input, response, before, after }) => {
      if (input.kind !== 'command' || response.status !== 200) return undefined;
      const { command } = input;
      if (!['oidc-login', 'identify', 'delete-operator'].includes(command.kind)) return undefined;
      const body = bodyOf(response) as Admitted;
      const isLogin = command.kind === 'oidc-login';
      if (!isLogin && !accounts.has(body.id)) return undefined;
      world.judged();
      const error = isLogin ? judgeLogin(command, body, before, after) : judgeUse(command, body);
      if (error === undefined) return undefined;
      return recordFinding(world, INVARIANT, node, { kind: 'operator', id: body.id }, error);
    },
  }));
  return { name: 'single-sign-on', assumesHonestPeers: true, ...hooks };
}

function accountOf({ claims }: Login): string {
  return String(claims[0]?.['oid']);
}
