// Authentication at the admin listener: tokens, browser sessions and the local command line. Tries
// every route with every role and with none.

import { X509Certificate } from 'node:crypto';
import { readFileSync, renameSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mayAct, ROLES, type Role } from '../../../core/lib/role.ts';
import { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import type { Store } from '../../../io/store/store.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import { until } from '../../../tools/rig/until.ts';
import { rendered } from '../../api/answer.ts';
import { OperatorRoutes } from '../../api/handler.ts';
import { Refusals } from '../../api/refusals.ts';
import type { ServerSide } from '../../api/route.ts';
import { UI } from '../../console/paths.ts';
import { PAGES, ROUTES } from '../../routes.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { Member } from '../../testing/member.ts';
import { Authentication } from './authentication.ts';
import { newToken } from './token.ts';

interface Reply {
  readonly status: number;
  // biome-ignore lint/suspicious/noExplicitAny: a test says what it expects of every member.
  readonly body: { readonly [member: string]: any };
  readonly cookie: string;
}

type Sent = Readonly<Record<string, string>>;
type Walk = { readonly [status: number]: readonly string[] };

const directory = tempDir();
let a: Member;
let b: Member;
/** An operator token for each role. */
const tokens = new Map<Role, string>();

test.before(async () => {
  a = await Member.start({ directory, name: 'a', gossip: {} });
  b = await Member.start({ directory, name: 'b', gossip: { peers: [a.url] } });
});

test.after(async () => {
  await Promise.all([a.close(), b.close()]);
});

async function send(
  node: Member,
  method: string,
  path: string,
  headers: Sent = {},
  body?: object,
): Promise<Reply> {
  const response = await fetch(`${node.url}${path}`, {
    method,
    headers: { 'Content-Type': 'application/json', ...headers },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  const cookie = response.headers.get('set-cookie') ?? '';
  return { status: response.status, body: (await response.json()) as Reply['body'], cookie };
}

const bearer = (token: string): { Authorization: string } => ({ Authorization: `Bearer ${token}` });

/** Creates an operator directly in the core, as `akamu operator create` does. */
async function create(name: string, role: Role): Promise<string> {
  const { text, operator, credential } = newToken();
  const view = a.engine.operator();
  if (view === 'stopped') throw new Error(view);
  const command = { kind: 'create-operator', operator, name, role, credential } as const;
  assert.ok((await view.command(command))?.ok);
  return text;
}

/** Tries every route, without running it, and groups the routes by status. */
async function walk(
  node: Member,
  headers: (path: string, method: string) => Sent = () => ({}),
): Promise<Walk> {
  const statuses: { [status: number]: string[] } = {};
  for (const { method, path } of ROUTES) {
    const target = `${path.replace(/\{\w+\}/g, 'nothing')}?trial=true`;
    const { status } = await send(node, method, target, headers(target, method));
    (statuses[status] ??= []).push(`${method} ${path}`);
  }
  return statuses;
}

/** The statuses that the console's pages have for a program. */
async function walkPages(node: Member, headers: (path: string) => Sent): Promise<Set<number>> {
  const statuses = new Set<number>();
  for (const { path } of PAGES) {
    const target = UI + path.replace('*', 'ab');
    const response = await fetch(node.url + target, { headers: headers(target) });
    await response.arrayBuffer();
    statuses.add(response.status);
  }
  return statuses;
}

/** Every route with one status, except for those that are given. */
function allBut(status: number, others: Walk = {}): Walk {
  const excepted = Object.values(others).flat();
  const all = ROUTES.map(({ method, path }) => `${method} ${path}`);
  return { [status]: all.filter((route) => !excepted.includes(route)), ...others };
}

const asHost = (node: Member) => (target: string, method: string) => node.asHost(method, target);

const OPEN: Walk = { 200: ['POST /admin/session', 'GET /admin/openapi.json'] };

test('before the first operator, only the login and the API description need no credentials', async () => {
  allowWarnings('login failed');
  const proxied = { 'X-Forwarded-For': '192.0.2.7' };
  for (const headers of [{}, proxied, { Origin: a.url }]) {
    assert.equal(await walk(a, () => headers), allBut(401, OPEN), JSON.stringify(headers));
  }
  assert.equal(await walk(a, () => bearer(newToken().text)), allBut(401, OPEN));
  assert.equal([...(await walkPages(a, () => ({})))], [401]);
});

test('before the first operator, the host can use every route, and anyone the health checks', async () => {
  assert.equal(await walk(a, asHost(a)), allBut(200));
  const statuses = await walkPages(a, (target) => a.asHost('GET', target));
  assert.equal([statuses.has(200), statuses.has(401), statuses.has(403)], [true, false, false]);
  for (const path of ['/readyz', '/healthz', '/metrics', '/admin/openapi.json', `${UI}/login`]) {
    assert.is((await fetch(a.url + path)).status, 200, path);
  }
});

test('a node that is still joining needs credentials too, and accepts those of its host', async () => {
  const peers = [`http://127.0.0.1:${await freeStablePort()}`];
  const joining = await Member.start({
    directory,
    name: 'joining',
    gossip: { peers },
    waitUntilReady: false,
  });
  try {
    assert.equal(await walk(joining), allBut(401, OPEN));
    assert.equal(await walk(joining, asHost(joining)), allBut(200));
  } finally {
    await joining.close();
  }
});

test("a new server's setup link creates one administrator, once", async () => {
  allowWarnings('login failed');
  const secret = a.first.open(Date.now());
  const origin = { Origin: a.url };
  const login = (first: string): Promise<Reply> => {
    return send(a, 'POST', '/admin/session', origin, { first });
  };
  assert.is((await login('wrong')).status, 401);
  const { status, body, cookie } = await login(secret);
  assert.equal([status, body['name'], body['role']], [200, 'founder', 'administrator']);
  assert.match(cookie, /^akamu_\w{8}=[^;]+; Path=\/admin; HttpOnly; SameSite=Strict$/);
  assert.is((await login(secret)).status, 401);
  const mine = await send(a, 'GET', '/admin/session', bearer(body['token']));
  assert.is(mine.body['name'], 'founder');
});

test('each route allows only its role and higher ones', async () => {
  allowWarnings('access denied');
  for (const role of ROLES) tokens.set(role, await create(`the ${role}`, role));
  for (const { method, path, minRole } of ROUTES) {
    // No object has this name, so nothing is changed.
    const where = path.replace(/\{\w+\}/g, 'nothing');
    // No route accepts this query, so a caller that gets as far as that error is authorized.
    const trial = `${where}?nothing=1`;
    if (minRole !== 'nobody') assert.is((await send(b, method, trial)).status, 401, path);
    for (const [role, token] of tokens) {
      const { status, body } = await send(b, method, trial, bearer(token));
      const isAllowed = minRole === 'nobody' || mayAct(role, minRole);
      const what = `${method} ${path} as ${role}: ${JSON.stringify(body)}`;
      assert.is(status, isAllowed ? 400 : 403, what);
      if (!isAllowed) assert.match(body['error'], new RegExp(`requires the ${minRole} role`), what);
    }
  }
});

test('a permission check does not perform the action', async () => {
  const dryRun = (role: Role, path: string, body = {}): Promise<Reply> => {
    return send(b, 'POST', `${path}?trial=true`, bearer(tokens.get(role)!), body);
  };
  const valid = { name: 'tried', role: 'auditor' };
  const { status, body } = await dryRun('administrator', '/admin/operators', valid);
  assert.equal([status, body], [200, { allowed: true }]);
  const headers = bearer(tokens.get('administrator')!);
  const { body: list } = await send(b, 'GET', '/admin/operators', headers);
  assert.not.match(JSON.stringify(list), 'tried');
  assert.is((await dryRun('ca_operations', '/admin/operators', valid)).status, 403);
});

test('limiting an operator to an empty list of CAs does not make them unrestricted', async () => {
  const administrator = bearer(tokens.get('administrator')!);
  const limited = { name: 'limited', role: 'auditor', cas: [] };
  const path = `/admin/operators/${encodeURIComponent('the auditor')}`;
  for (const reply of [
    await send(a, 'POST', '/admin/operators', administrator, limited),
    await send(a, 'PUT', path, administrator, { cas: [] }),
  ]) {
    assert.equal([reply.status, /"cas" must not be empty/.test(reply.body['error'])], [400, true]);
    assert.match(reply.body['fix'], /\["\*"\]/);
  }
});

test('a fingerprint is accepted as OpenSSL prints it, and a malformed one is rejected', async () => {
  const path = `/admin/operators/${encodeURIComponent('the auditor')}`;
  for (const [certificate, expected] of [
    [`sha256 Fingerprint=${'AB:'.repeat(31)}AB`, /"hasCertificate":true/],
    ['ab'.repeat(31), /invalid SHA-256/],
    ['', /"hasCertificate":false/],
  ] as const) {
    const reply = await send(a, 'PUT', path, bearer(tokens.get('administrator')!), { certificate });
    assert.match(JSON.stringify(reply.body), expected);
  }
});

test('a session works on every node, but not cross-site, and ends with its operator', async () => {
  const token = await create('jane', 'ca_ra');
  const { body, cookie } = await send(a, 'POST', '/admin/session', { Origin: a.url }, { token });
  assert.is(body['name'], 'jane');
  const session = { Cookie: `theme=dark; ${cookie.split(';')[0]}` };
  const status = async (node: Member, more: object = {}): Promise<number> => {
    return (await send(node, 'GET', '/admin/session', { ...session, ...more })).status;
  };
  await until(
    async () => (await status(b)) === 200,
    () => 'it is not good there',
  );
  const evil = { 'Sec-Fetch-Site': 'cross-site' };
  assert.is(await status(a, evil), 403);
  const path = '/admin/accounts/x/deactivate';
  assert.is((await send(a, 'POST', path, { ...session, Origin: 'http://evil.test' })).status, 403);
  assert.is((await send(a, 'GET', '/admin/session', { Cookie: `${session.Cookie}x` })).status, 401);

  const administrator = bearer(tokens.get('administrator')!);
  assert.is((await send(b, 'POST', '/admin/operators/jane/disable', administrator)).status, 200);
  assert.is(await status(b), 401);
  await until(
    async () => (await status(a)) === 401,
    () => 'she is still heard there',
  );
  await a.logged(/INFO operator: logged in operator="jane" id="[\w-]{22}" from="127\.0\.0\.1"/);
  await b.logged(/INFO operator: operator disabled operator="jane" .* by="the administrator"/);
});

test("logging out ends all of an operator's sessions, but keeps the token", async () => {
  const token = tokens.get('auditor')!;
  const login = async (): Promise<{ Cookie: string }> => {
    const { cookie } = await send(a, 'POST', '/admin/session', {}, { token });
    return { Cookie: cookie.split(';')[0]! };
  };
  const [one, other] = [await login(), await login()];
  const { status, cookie } = await send(a, 'DELETE', '/admin/session', { ...one, Origin: a.url });
  assert.equal([status, /=; Max-Age=0;/.test(cookie)], [200, true]);
  for (const session of [one, other]) {
    assert.is((await send(a, 'GET', '/admin/session', session)).status, 401);
  }
  assert.is((await send(a, 'GET', '/admin/session', bearer(token))).status, 200);
});

test('repeated logins cannot push older lines out of the audit log', async () => {
  const token = await create('busy', 'auditor');
  const startMs = performance.now();
  for (let i = 0; i < 30; i++) {
    assert.is((await send(a, 'POST', '/admin/session', {}, { token })).status, 200);
  }
  const lines = a.lines.filter((line) => line.includes('logged in operator="busy" id='));
  const max = 5 + Math.ceil((performance.now() - startMs) / 12_000);
  assert.ok(lines.length >= 5 && lines.length <= max, `${lines.length} lines, and not ${max}`);
});

test('a client certificate works like a token over TLS, until it is revoked', async () => {
  const client = new AcmeClient();
  await client.register(a);
  const { pem: cert, key, url } = await client.certificate([a], 'jack.example.com');
  const certificate = new X509Certificate(cert).fingerprint256;
  const administrator = bearer(tokens.get('administrator')!);
  const jack = { name: 'jack', role: 'auditor', certificate };
  assert.is((await send(a, 'POST', '/admin/operators', administrator, jack)).status, 200);
  const identify = (identity: object): Promise<string> => {
    return new Promise((resolve, reject) => {
      const ca = readFileSync(join(directory, 'ca', 'root.pem'));
      const options = { ...identity, ca, agent: false, headers: { 'Sec-Fetch-Site': 'none' } };
      const request = get(`${a.url.replace('http', 'https')}/admin/session`, options, (reply) => {
        let text = '';
        reply.on('data', (chunk: Buffer) => {
          text += chunk.toString();
        });
        reply.on('end', () => resolve(text));
      });
      request.on('error', reject);
    });
  };
  assert.match(await identify({ cert, key }), /"name":"jack"/);
  assert.match(await identify({}), /"code":"unauthenticated"/);
  const serial = url.split(/[/?]/)[5]!;
  assert.is((await send(a, 'POST', '/admin/revoke', administrator, { serial })).status, 200);
  assert.match(await identify({ cert, key }), /"code":"unauthenticated"/);
});

test('plaintext requests from another host are rejected, even with a valid token', async () => {
  const { engine, first } = a;
  const { report } = a.audit;
  const options = {
    view: engine.operator,
    secret: () => ClusterSecret.of(new Uint8Array(32)),
    first,
    report,
  };
  const settings = (): never => {
    throw new Error('nobody is asked who it is');
  };
  const authentication = new Authentication({
    ...options,
    settings,
    sender: () => ({}),
    hasRevokedIssuer: () => false,
    otherIssuers: () => [],
    sso: () => undefined,
  });
  const server = {} as ServerSide;
  const routes = new OperatorRoutes(
    ROUTES,
    engine.operator,
    server,
    authentication,
    new Refusals(report),
  );
  const socket = { remoteAddress: '192.0.2.7', localAddress: '192.0.2.1', localPort: 8081 };
  const headers = bearer(tokens.get('administrator')!);
  const message = { method: 'GET', url: '/admin/session', socket, headers };
  const answer = await routes.answer('/admin/session', message as unknown as IncomingMessage);
  const { status, body } = rendered(answer!);
  assert.is(status, 403);
  assert.match(String(body), /"code":"https_required"/);
});

test('too many wrong tokens lock out wrong ones, and never the operator', async () => {
  const token = await create('jill', 'auditor');
  const wrong = bearer(token.slice(0, -4).padEnd(token.length, 'A'));
  for (let i = 0; i < 6; i++)
    assert.is((await send(a, 'GET', '/admin/session', wrong)).status, 401);
  for (let i = 0; i < 2; i++) {
    const { status, body } = await send(a, 'GET', '/admin/session', wrong);
    assert.equal([status, body['code']], [429, 'locked_out']);
    assert.is((await send(a, 'GET', '/admin/session', bearer(token))).status, 200);
  }
  assert.is((await send(a, 'POST', '/admin/session', {}, { token })).status, 200);
  await a.logged(/WARN operator: login failed operator="[\w-]{22}" .* reason="the token was wrong/);
  assert.not.ok(
    a.lines.some((line) => line.includes(token.slice(28))),
    'no token is in the log',
  );
});

test('a denial and a login record the user agent', async () => {
  const token = await create('joe', 'auditor');
  const agent = { 'user-agent': 'curl/8' };
  await send(a, 'GET', '/admin/operators', { ...bearer(token), ...agent });
  await send(a, 'POST', '/admin/session', agent, { token });
  await a.logged(/access denied .*from="127.0.0.1" agent="curl\/8"/);
  await a.logged(/logged in .*from="127.0.0.1" agent="curl\/8"/);
});

test('while the database is unavailable, only the CA key is accepted', async () => {
  allowWarnings('request processing failed');
  const token = tokens.get('administrator')!;
  const { cookie } = await send(b, 'POST', '/admin/session', {}, { token });
  const view = b.engine.operator();
  if (view === 'stopped') throw new Error(view);
  await (view.records as Store).close();
  renameSync(join(directory, 'b.db'), join(directory, 'moved.db'));
  await b.logged(/cannot open the database/);
  assert.equal(await walk(b), allBut(401, OPEN));
  for (const each of tokens.values())
    assert.equal(await walk(b, () => bearer(each)), allBut(503, OPEN));
  assert.equal(await walk(b, () => ({ Cookie: cookie.split(';')[0]! })), allBut(503, OPEN));
  assert.is((await send(b, 'POST', '/admin/session', {}, { token })).status, 503);
  assert.equal(await walk(b, asHost(b)), allBut(200));
});

test.run();
