// What each role may do, as the server's own access check decides it for each route.
// Invariant: every route that needs a role belongs to a task, and a caller may use either all of a
// task's routes or none. So a route cannot give a right that the manual does not list.

import { assert } from '../../core/lib/assert.ts';
import { ROLES, type Role } from '../../core/lib/role.ts';
import { type Route, refuseRole } from '../../server/api/route.ts';

/** A route belongs to the first task that matches its method and its path below /admin/. */
const TASKS: Readonly<Record<string, RegExp>> = {
  'Log in, and view certificates, CAs and findings':
    /^GET (certs\b|ca$|ca\/\{ca\}$|findings)| session$/,
  'View accounts, orders, EAB keys, recalls, imports, logs, statistics and the cluster':
    /^GET (accounts|orders|eab|recalls|import|revoked-serials|audit|log|stats|retention|gossip)/,
  'Issue and renew certificates': /^POST certs\//,
  'Revoke certificates': /^POST revoke$/,
  'Create EAB keys, and submit replies to email challenges': /^POST (eab|mail-replies)$/,
  'View the configuration and CA files': /^GET (config|ca\/)/,
  'Revoke EAB keys, recall certificates, and test notifications':
    /^POST (eab|recalls|notifications)\//,
  'Deactivate accounts, import and prune certificates, and revoke unknown serial numbers':
    /^POST (accounts|import|retention|revoke-serial)/,
  'Manage operators, CAs, nodes, the journal and the configuration':
    / (operators|ca\b|key-exports|gossip|clock|journal|changes|data-loss|reload)/,
};

/** For each task: its minimum role, and whether an operator who is limited to some CAs may do it. */
export function roleRows(routes: readonly Route[]): readonly (readonly string[])[] {
  const guarded = routes.filter(({ minRole }) => minRole !== 'nobody');
  return Object.keys(TASKS).map((task) => {
    const [access, ...others] = guarded.filter((route) => taskOf(route) === task).map(accessTo);
    assert(access !== undefined, `the task "${task}" must have a route`);
    assert(
      others.every((other) => other.join() === access.join()),
      `the routes of the task "${task}" must be open to the same operators`,
    );
    return [task, ...access];
  });
}

function taskOf({ method, path }: Route): string {
  const name = `${method} ${path.slice('/admin/'.length)}`;
  const [task] = Object.entries(TASKS).find(([, pattern]) => pattern.test(name)) ?? [];
  assert(task !== undefined, `${method} ${path} must match a task in tools/generate/roles.ts`);
  return task;
}

function accessTo(route: Route): readonly string[] {
  const admits = (role: Role, limit = {}) => !refuseRole({ name: '', role, ...limit }, route);
  const role = ROLES.find((each) => admits(each))!;
  return [`\`${role}\``, admits(role, { cas: [] }) ? 'yes, for those CAs' : 'no'];
}
