import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { keyText } from '../../crdt/record.ts';
import { administer, type Reply } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { Rig } from '../../testing/rig.ts';
import { MAX_PEOPLE } from './login.ts';

const roles = { administrator: ['admins', 'owners'], auditor: ['staff'] };
const mapping = { issuer: 'https://a.example', claim: 'groups', roles };
const JANE = 'jane@example.com';
const ENTRA = { tid: 't', oid: 'o', preferred_username: JANE };
const NEW_CLIENT = { clientId: 'new' };
const credential = 'A'.repeat(43);

function logIn(rig: Rig, subject: string, claims = {}, more = {}): Reply {
  const all = [{ groups: 'admins', ...claims }];
  const login = {
    issuer: mapping.issuer,
    clientId: 'akamu',
    isPairwise: true,
    subject,
    claims: all,
    mapping,
  };
  return administer(rig, { kind: 'oidc-login', ...login, ...more });
}

function useSession(rig: Rig, { body: { id, mark, sinceMs } }: Reply, changes = {}): number {
  const proof = { kind: 'session', operator: id, mark, sinceMs } as const;
  return administer(rig, { kind: 'identify', proof, mapping: { ...mapping, ...changes } }).status;
}

function createOperator(rig: Rig, name: string): Reply {
  return administer(rig, {
    kind: 'create-operator',
    operator: 'ci',
    name,
    role: 'ca_ra',
    credential,
  });
}

test('only the issuer and the subject identify a person', () => {
  const rig = new Rig();
  const all = [
    createOperator(rig, 'oidc:jane'),
    logIn(rig, '1', { name: 'jane' }),
    logIn(rig, '2', { name: 'jane' }),
    logIn(rig, '1', { name: 'jane' }, { issuer: 'https://b.example' }),
    // These two are stored alike.
    logIn(rig, 'a b'),
    logIn(rig, 'a_b'),
  ];
  for (const key of ['id', 'name']) assert.is(new Set(all.map(({ body }) => body[key])).size, 6);
  assert.is(logIn(rig, '1', { name: 'renamed' }).body['id'], all[1]!.body['id']);
});

test('a name is short and printable', () => {
  const { name, id } = logIn(new Rig(), '1', { name: `a\n\u202e\ud800 ${'😀'.repeat(99)}` }).body;
  assert.is(name, `oidc:a____${'😀'.repeat(45)}:${id.slice(0, 8)}`);
});

test('a name that the provider has not verified is never that of someone else', () => {
  const rig = new Rig();
  for (const claim of ['preferred_username', 'unique_name', 'name']) {
    const { name, id } = logIn(rig, claim, { [claim]: JANE, email: JANE }).body;
    assert.is(name, `oidc:${JANE}:${id.slice(0, 8)}`);
  }
  assert.match(logIn(rig, 'cleaned', { upn: 'sam o@example.com' }).body['name'], /com:.{8}$/);
  assert.is(logIn(rig, 'jane', { upn: JANE, name: 'Jane' }).body['name'], `oidc:${JANE}`);
});

test('under a new client ID, the stable ID finds the same operator, even if it is disabled', () => {
  const rig = new Rig();
  const { id } = logIn(rig, 'old', ENTRA).body;
  assert.is.not(logIn(rig, 'other', { oid: 'o' }, NEW_CLIENT).body['id'], id);
  assert.is(logIn(rig, 'new', ENTRA, NEW_CLIENT).body['id'], id);
  assert.is(logIn(rig, 'new', ENTRA, NEW_CLIENT).body['id'], id);
  administer(rig, { kind: 'disable-operator', operator: id });
  assert.match(logIn(rig, 'third', ENTRA, { clientId: 'third' }).body['error'], 'disabled');
});

test('without a stable ID, an address keeps a disabled person out, but admits no one', () => {
  const rig = new Rig();
  const { id } = logIn(rig, 'old', { upn: JANE }).body;
  const second = logIn(rig, 'new', { upn: JANE }, NEW_CLIENT);
  assert.is.not(second.body['id'], id);
  administer(rig, { kind: 'disable-operator', operator: id });
  assert.is(useSession(rig, second), 401);
  const again = logIn(rig, 'third', { upn: JANE.toUpperCase() }, { clientId: 'third' });
  assert.match(again.body['error'], 'disabled');
  const withPublicSubjects = { clientId: 'third', isPairwise: false };
  assert.is(logIn(rig, 'successor', { upn: JANE }, withPublicSubjects).status, 200);
  assert.is(logIn(rig, 'namesake', { name: JANE }, NEW_CLIENT).status, 200);
});

test('an operator from before logins were recorded keeps their identity, or stays out', () => {
  const upgraded = (isDisabled: boolean) => {
    const rig = new Rig();
    const session = logIn(rig, 'old', { upn: JANE });
    const { id } = session.body;
    if (isDisabled) administer(rig, { kind: 'disable-operator', operator: id });
    const record = rig.record('operator', id);
    const { login: _, ...fields } = record.fields;
    const database = new Map(rig.database).set(keyText(record), { ...record, fields });
    return { rig: new Rig({ database, metadata: rig.metadata }), session, id };
  };
  const { rig, session, id } = upgraded(false);
  assert.is(useSession(rig, session), 401);
  assert.is(logIn(rig, 'old', ENTRA).body['name'], `oidc:${JANE}`);
  assert.is(logIn(rig, 'new', ENTRA, NEW_CLIENT).body['id'], id);
  assert.match(logIn(upgraded(true).rig, 'new', ENTRA, NEW_CLIENT).body['error'], 'disabled');
  const renamed = upgraded(true).rig;
  assert.is(logIn(renamed, 'old', ENTRA).status, 403);
  assert.is(logIn(renamed, 'new', { ...ENTRA, preferred_username: 'j' }, NEW_CLIENT).status, 403);
});

test('a session ends when the settings no longer give its role', () => {
  const rig = new Rig();
  const session = logIn(rig, 'jane', { groups: ['admins', 'owners', 'staff'] });
  assert.is(useSession(rig, session, { roles: { administrator: ['owners'] } }), 200);
  for (const changes of [
    { roles: { auditor: ['admins', 'staff'] } },
    { claim: 'roles' },
    { issuer: 'https://b.example' },
  ])
    assert.is(useSession(rig, session, changes), 401);
});

test('without UserInfo, the ID token decides, and the last address is kept', () => {
  const rig = new Rig();
  const failed = { userInfoError: 'HTTP 401' };
  logIn(rig, 'jane', { upn: JANE });
  const session = logIn(rig, 'jane', {}, failed);
  assert.is(administer(rig, { kind: 'operators' }).body['operators'][0].lastLogin.address, JANE);
  assert.match(
    logIn(rig, 'jane', { groups: [] }, failed).body['error'],
    'UserInfo failed (HTTP 401)',
  );
  assert.is(useSession(rig, session), 401);
});

test('after a partition, the later login counts, however many the other side had', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(4);
  cluster.split(['a'], ['b']);
  for (let count = 0; count < 3; count++) logIn(cluster.rig('a'), 'jane');
  cluster.run(1);
  logIn(cluster.rig('b'), 'jane', { groups: 'owners' });
  cluster.heal();
  cluster.run(8);
  const [jane] = administer(cluster.rig('a'), { kind: 'operators' }).body['operators'];
  assert.equal(jane.lastLogin.values, ['owners']);
});

test('a person whose login was denied does not count as the other administrator', () => {
  const rig = new Rig();
  const root = { operator: 'root', name: 'root', role: 'administrator', credential } as const;
  administer(rig, { kind: 'create-operator', ...root });
  logIn(rig, 'jane');
  logIn(rig, 'jane', { groups: [] });
  assert.is(administer(rig, { kind: 'disable-operator', operator: 'root' }).status, 409);
});

test('a person can be disabled, even as the last administrator, but not changed or deleted', () => {
  const rig = new Rig();
  const session = logIn(rig, 'jane');
  const operator = 'oidc:jane';
  assert.is(administer(rig, { kind: 'change-operator', operator, credential }).status, 409);
  assert.is(administer(rig, { kind: 'disable-operator', operator }).status, 200);
  assert.match(
    administer(rig, { kind: 'delete-operator', operator }).body['error'],
    'single sign-on',
  );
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
  administer(rig, { kind: 'disable-operator', operator: 'oidc:0' });
  assert.is(logIn(rig, 'late').status, 200);
});

test.run();
