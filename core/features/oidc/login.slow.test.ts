import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Command } from '../../modules.ts';
import { type Reply, read } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { Rig } from '../../testing/rig.ts';
import { MAX_PEOPLE } from './login.ts';

const mapping = { claim: 'groups', roles: { administrator: ['admins'], auditor: ['staff'] } };
const credential = 'A'.repeat(43);

const send = (rig: Rig, command: Command): Reply => read(rig.administer(command)!);

function logIn(rig: Rig, subject: string, claims = {}, issuer = 'https://a.example'): Reply {
  const all = [{ groups: 'admins', ...claims }];
  return send(rig, { kind: 'oidc-login', issuer, subject, claims: all, mapping });
}

function useSession(rig: Rig, { body: { id, mark, sinceMs } }: Reply): number {
  const proof = { kind: 'session', operator: id, mark, sinceMs } as const;
  return send(rig, { kind: 'identify', proof }).status;
}

function createOperator(rig: Rig, name: string): Reply {
  return send(rig, { kind: 'create-operator', operator: 'ci', name, role: 'ca_ra', credential });
}

test('only the issuer and the subject identify a person', () => {
  const rig = new Rig();
  const all = [
    createOperator(rig, 'oidc:jane'),
    logIn(rig, '1', { name: 'jane' }),
    logIn(rig, '2', { name: 'jane' }),
    logIn(rig, '1', { name: 'jane' }, 'https://b.example'),
  ];
  for (const key of ['id', 'name']) assert.is(new Set(all.map(({ body }) => body[key])).size, 4);
  assert.is(logIn(rig, '1', { name: 'renamed' }).body['id'], all[1]!.body['id']);
});

test('a name is short and printable', () => {
  const { name } = logIn(new Rig(), '1', { name: `a\n\u202e\ud800 ${'😀'.repeat(99)}` }).body;
  assert.is(name, `oidc:a____${'😀'.repeat(45)}`);
});

test('a person can be disabled, even as the last administrator, but not changed or deleted', () => {
  const rig = new Rig();
  const session = logIn(rig, 'jane');
  const operator = 'oidc:jane';
  assert.is(send(rig, { kind: 'change-operator', operator, credential }).status, 409);
  assert.is(send(rig, { kind: 'disable-operator', operator }).status, 200);
  assert.match(send(rig, { kind: 'delete-operator', operator }).body['error'], 'single sign-on');
  assert.is(useSession(rig, session), 401);
  assert.match(logIn(rig, 'jane').body['error'], 'permanently disabled');
});

test('a login with another role, or with none, ends earlier sessions', () => {
  const rig = new Rig();
  const before = logIn(rig, 'jane');
  const demoted = logIn(rig, 'jane', { groups: 'staff' });
  assert.is(demoted.body['role'], 'auditor');
  assert.equal([useSession(rig, before), useSession(rig, demoted)], [401, 200]);
  assert.is(logIn(rig, 'jane', { groups: [] }).status, 403);
  assert.is(useSession(rig, demoted), 401);
  assert.is(useSession(rig, logIn(rig, 'jane')), 200);
});

test('a node that missed a login syncs before it rejects the session', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.run(4);
  cluster.split(['a', 'b'], ['c']);
  const session = logIn(cluster.rig('a'), 'jane');
  cluster.heal();
  assert.is(useSession(cluster.rig('c'), session), 200);
});

test('people have a limit of their own, and disabling one makes room', () => {
  const rig = new Rig();
  for (let count = 0; count < MAX_PEOPLE; count++) assert.is(logIn(rig, `${count}`).status, 200);
  assert.match(logIn(rig, 'late').body['error'], 'limit');
  assert.is(logIn(rig, '0').status, 200);
  assert.is(createOperator(rig, 'ci').status, 200);
  send(rig, { kind: 'disable-operator', operator: 'oidc:0' });
  assert.is(logIn(rig, 'late').status, 200);
});

test.run();
