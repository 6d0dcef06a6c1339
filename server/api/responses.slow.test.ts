// Calls every admin route on real nodes and checks each response against the OpenAPI document.
// GET routes are called automatically. A new route with another method needs a call here.

import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { passwordCredential } from '../../core/features/enrollment/contract.ts';
import { hmac } from '../../io/pki/crypto/primitives.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings, NODE_REMOVED } from '../../io/testing/warnings.ts';
import { runAkamu } from '../../tools/rig/akamu-command.ts';
import { ENTRY_POINT } from '../../tools/rig/akamu-process.ts';
import { freeStablePorts } from '../../tools/rig/ports.ts';
import { ServerProcess } from '../../tools/rig/server-process.ts';
import { until } from '../../tools/rig/until.ts';
import { newKey } from '../ca/leaves/key-bundle.ts';
import { leafOf } from '../ca/testing/leaf.ts';
import { subordinateOf } from '../ca/testing/subordinate.ts';
import { createCasIn } from '../cli/testing/node-directory.ts';
import type { Validator } from '../features/acme/validate/validator.ts';
import { plainConfig } from '../features/ca/plain-config.ts';
import { readCsr } from '../features/enrollment/request.ts';
import { Device } from '../features/enrollment/testing/device.ts';
import { Issuer, PROFILE, section } from '../features/enrollment/testing/issuer.ts';
import { JANE, peopleSettings } from '../features/enrollment/testing/person.ts';
import type { OperatorSide } from '../node/engine.ts';
import { ROUTES } from '../routes.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { configOf } from '../testing/installation.ts';
import type { Member } from '../testing/member.ts';
import { withMembers } from '../testing/members.ts';
import { ApiClient, Coverage, DOCUMENT, type Loose, violations } from './testing/api-client.ts';

const FAILING = 'failing.example.com';
const validate: Validator['validate'] = async ({ identifier }) => {
  if (identifier.value !== FAILING) return { ok: true };
  return { ok: false, problem: 'incorrectResponse', detail: 'wrong key authorization' };
};

const coverage = new Coverage();

/** Uses the one-time login link, and returns a client with the first administrator's token. */
async function administratorOf(node: Member): Promise<ApiClient> {
  const anonymous = new ApiClient(node.url, coverage);
  const first = node.first.open(Date.now());
  return anonymous.as((await anonymous.ok('POST', '/admin/session', { first }))['token']);
}

/** Polls a route until its response satisfies `holds`. */
function poll(api: ApiClient, target: string, holds: (body: Loose) => boolean): Promise<void> {
  let body: Loose = {};
  const check = async (): Promise<boolean> => {
    body = await api.ok('GET', target);
    return holds(body);
  };
  return until(check, () => `${target}: ${JSON.stringify(body)}`);
}

async function withdrawEnrolled(node: Member, api: ApiClient): Promise<void> {
  const { kid, secret } = await api.ok('POST', '/admin/eab', { grants: ['r1.ci.test'] });
  await withdraw(node, api, { credential: passwordCredential({ hmac }, kid, secret) });
  await api.ok('POST', `/admin/eab/${kid}/revoke`);
  const claims = { ...new Issuer().claims(), iss: 'https://issuer.test' };
  await withdraw(node, api, {
    credential: { type: 'token', claims },
    label: 'ci',
    identifiers: [],
  });
  const login = { type: 'login', claims: { ...claims, ...JANE, aud: 'hidden-client' } };
  await withdraw(node, api, { credential: login, label: 'staff', identifiers: [] });
}

async function withdraw(node: Member, api: ApiClient, enrollment: object): Promise<void> {
  const { value: csr } = readCsr(new Device('r1.ci.test').csr, 'password') as Loose;
  const command = { kind: 'enroll', ...csr, commonName: undefined, ...enrollment };
  const { value } = await (node.engine.operator() as Loose)['command'](command);
  const { account } = await api.ok('GET', `/admin/certs/${value.serial}`);
  for (const path of [
    'certs',
    'accounts',
    `accounts/${account}`,
    `certs/${value.serial}/same-holder`,
  ]) {
    await api.ok('GET', `/admin/${path}`);
  }
  await api.ok('POST', `/admin/accounts/${account}/deactivate`);
}

/** `samples` has a value for each path parameter. */
async function getEverything(api: ApiClient, samples: Loose): Promise<void> {
  for (const { path } of ROUTES.filter(({ method }) => method === 'GET')) {
    await api.ok(
      'GET',
      path.replace(/\{(\w+)\}/g, (_, name: string) => samples[name]),
    );
  }
}

test('the checker reports missing, undocumented and mistyped members', () => {
  const check = (value: object): string[] => {
    const page = { next: null, ...value };
    return violations({ $ref: '#/components/schemas/CaFiles' }, page, '$', new Set());
  };
  const file = { ca: 'main', atMs: 1, pem: '' };
  assert.equal(check({ files: [file, { ...file, key: '' }] }), []);
  assert.equal(check({}), ['$.files: missing']);
  assert.equal(check({ files: [{ ...file, more: 1 }] }), ['$.files[0].more: undocumented member']);
  assert.equal(check({ files: [{ ...file, atMs: 0.5 }] }), [
    '$.files[0].atMs: expected integer, got number',
  ]);
  assert.equal(check({ files: null }), ['$.files: expected array, got null']);
});

test('responses about certificates, accounts, orders and the logs match their schemas', () => {
  allowWarnings('change withdrawn', 'issuance failed');
  return withMembers(async (start, _, directory) => {
    const auditFile = join(directory, 'audit.jsonl');
    const node = await start('a', {
      gossip: {},
      validate,
      auditFile,
      logFounder: 'a',
      settings: `[policy]\ndenied_names = ["denied.test"]\n${PROFILE}${section('https://issuer.test')}${peopleSettings('https://issuer.test')}`,
    });
    const api = await administratorOf(node);

    const client = new AcmeClient();
    await client.register(node, { contact: ['mailto:ops@example.com'] });
    await client.certificate([node], 'www.example.com');
    await client.certificate([node], FAILING).then(
      () => assert.unreachable('validation should fail'),
      (error: Error) => assert.match(error.message, /poll order.*"status":"invalid"/),
    );
    const [{ serial, account }] = (await api.ok('GET', '/admin/certs?name=www'))['items'];
    const [{ id: order }] = (await api.ok('GET', `/admin/orders?name=${FAILING}`))['items'];
    await poll(api, '/admin/log/entries/0', ({ entries }) => entries.some(({ der }: Loose) => der));
    await api.ok('GET', '/admin/log?find=www');
    await api.ok('GET', '/admin/certs?total=true');
    await api.ok('GET', '/admin/certs?exactName=www&suggest=true');
    await api.ok('GET', '/admin/certs?exactName=www.example.com');
    await api.ok('GET', '/admin/certs?format=csv');
    await poll(api, `/admin/audit/chains/${node.node}`, ({ pages }) => pages.at(-1).told);

    const { csrPem: csr } = await newKey('ec:P-256');
    const names = ['nas.example.com'];
    await api.ok('POST', '/admin/certs/preview', { csr, names });
    const signed = await api.ok('POST', '/admin/certs/sign', { csr, names });
    await api.ok('GET', `/admin/certs/${signed['serial']}`);
    await api.ok('POST', '/admin/certs/sign', { csr, renews: signed['serial'] });
    await api.ok('POST', '/admin/certs/preview', { keyType: 'rsa:2048', renews: signed['serial'] });
    await api.fails('issuance_denied', 'POST', '/admin/certs/sign', { csr, names, days: 999 });
    await api.ok('POST', '/admin/revoke', { serial: signed['serial'], reason: 1 });
    await api.ok('GET', `/admin/certs/${signed['serial']}/same-holder`);
    for (const format of ['pem', 'pkcs12']) {
      await api.ok('POST', '/admin/certs/create', { names, keyType: 'ec:P-256', format });
    }

    await api.ok('POST', '/admin/eab', { kid: 'single' });
    await api.ok('POST', '/admin/eab', { shared: true, grants: ['denied.test'] });
    await api.fails('already_exists', 'POST', '/admin/eab', { kid: 'single' });
    assert.type((await api.ok('GET', '/admin/eab?limit=1'))['next'], 'string');
    await api.ok('POST', '/admin/ca/main/files', { pem: node.authority.chainPem });
    const pending = { pem: `${node.authority.chainPem}\n`, key: 'sealed' };
    const { file: id } = await api.ok('POST', '/admin/ca/main/files', pending);
    await api.ok('POST', '/admin/ca-plans', { withdraw: [id] });
    await api.fails('invalid_request', 'POST', '/admin/ca-plans', { revoke: ['0a'] });
    await api.ok('POST', '/admin/ca-withdrawals', { type: 'file', id });
    await api.fails('not_found', 'POST', '/admin/ca-withdrawals', {
      type: 'key',
      id: 'x'.repeat(512),
    });
    const config = configOf(directory);
    const subordinate = subordinateOf(plainConfig(config, config.ca.at(-1)!), node.authority);
    await api.ok('POST', '/admin/ca/main/subordinates/preview', { csr: subordinate.csr });
    await api.ok('POST', '/admin/ca/main/subordinates', { pem: subordinate.pem });
    const [recorded] = (await api.ok('GET', '/admin/ca/main')).subordinates;
    await api.ok('PUT', `/admin/ca/main/subordinates/${recorded.serial}`, {
      replacedBy: 'none',
    });
    await api.ok('POST', '/admin/mail-replies', { mail: btoa('Subject: hello\r\n\r\n') });
    await api.ok('POST', '/admin/recalls/incident', {
      serials: [serial],
      explanation: 'https://example.com/incident',
      revokeAt: '2100-01-01',
      revokeReplaced: true,
    });
    const samples = { serial, account, order, ca: 'main', node: node.node, tile: 0 };
    const stored = await api.ok('GET', `/admin/certs/${serial}`);
    await api.ok('POST', '/admin/import/certs', { certificates: [stored.pem, 'not PEM'] });
    await api.ok('POST', '/admin/import/crl', { crl: 'AAAA' });
    const rootCrl = Buffer.from(node.authority.rootList!.der).toString('base64');
    await api.ok('POST', '/admin/import/crl', { crl: rootCrl });
    const certificates = [leafOf(node.authority)];
    const [imported] = (await api.ok('POST', '/admin/import/certs', { certificates }))['results'];
    await api.ok('POST', '/admin/import/vouch', { serial: imported.serial });
    const lines = ['R\t490101000000Z\t240101000000Z\t0A\tunknown\t/CN=lost'];
    await api.ok('POST', '/admin/import/index', { lines, source: 'index.txt', ca: 'main' });
    const valid = ['V\t490101000000Z\t\t0B\tunknown\t/CN=mislaid'];
    await api.ok('POST', '/admin/import/index', { lines: valid, source: 'index.txt' });
    const [line] = (await api.ok('GET', '/admin/import/lines'))['items'];
    await api.ok('POST', '/admin/import/lines/vouch', { ids: [line.id] });
    await api.ok('POST', '/admin/revoke-serial', { ca: 'main', serial: line.serial });
    await api.ok('POST', '/admin/data-loss/accept');
    await api.ok('POST', '/admin/journal/held/apply');
    await api.ok('POST', '/admin/journal/held/discard');
    await api.ok('POST', '/admin/key-exports', { to: 'backup', file: '/backup', user: 'jane' });
    await getEverything(api, samples);

    await api.ok('POST', '/admin/recalls/incident/end');
    await api.ok('POST', '/admin/revoke', { serial, reason: 1 });
    await api.ok('POST', '/admin/eab/single/revoke');
    await withdrawEnrolled(node, api);
    await api.ok('POST', `/admin/accounts/${account}/deactivate`);
    await getEverything(api, samples);
  });
});

test('responses about the cluster match their schemas', () => {
  allowWarnings(
    "stopped waiting for the cluster's data",
    NODE_REMOVED,
    'clock confirmed',
    'cluster secret rotated',
    'shared settings differ between nodes',
  );
  return withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const api = await administratorOf(a);
    await api.ok('POST', '/admin/gossip/rotate');
    await api.ok('POST', '/admin/clock/confirm', { timeMs: Date.now() });
    const invited = await start('invited', {
      gossip: { existingCluster: true },
      waitUntilReady: false,
    });
    const path = '/admin/gossip/stop-waiting';
    const ofInvited = new ApiClient(invited.url, coverage, invited.asHost('POST', path));
    await until(
      () => /waiting/.test(invited.engine.unreadyReason!),
      () => 'it is still starting',
    );
    await ofInvited.ok('POST', path);
    const b = await start('b', { gossip: { peers: [a.url] } });
    await poll(api, '/admin/gossip/status', ({ members }) => members[0]?.lagEvents);
    b.reload({ settings: '[server]\nexternal_account_required = true' });
    await poll(api, '/admin/gossip/status', ({ settingsDrift }) => settingsDrift[0]);
    const ofB = new ApiClient(b.url, coverage, b.asHost('GET', '/admin/gossip/identity'));
    await api.ok('POST', '/admin/gossip/register', await ofB.ok('GET', '/admin/gossip/identity'));
    await api.fails('conflict', 'POST', '/admin/gossip/remove', { node: a.node });
    await api.ok('POST', '/admin/gossip/remove', { node: b.node, force: true });
    await api.ok('GET', '/admin/gossip/status');
    await api.ok('POST', '/admin/gossip/secret', {});
  });
});

test('responses about operators match their schemas', () => {
  return withMembers(async (start) => {
    const node = await start('a', {});
    const api = await administratorOf(node);
    const jane = { name: 'jane', role: 'ca_ra', cas: ['main'] };
    const { token } = await api.ok('POST', '/admin/operators', jane);
    await api.ok('POST', '/admin/session', { token });
    await api.as(token).ok('GET', '/admin/session');
    await api.as(token).ok('DELETE', '/admin/session');
    await api.ok('PUT', '/admin/operators/jane', { cas: ['*'], certificate: 'ab'.repeat(32) });
    await api.ok('POST', '/admin/operators/jane/token');
    await api.ok('POST', '/admin/operators/jane/disable');
    const issuer = 'https://login.example';
    const claims = [{ groups: 'staff', upn: 'sam@example.com', tid: 't', oid: 'o' }];
    const login = { issuer, clientId: 'akamu', subject: 'sam', isPairwise: true, claims };
    const mapping = { issuer, claim: 'groups', roles: { auditor: ['staff'] } };
    await (node.engine.operator() as OperatorSide).command({
      kind: 'oidc-login',
      ...login,
      mapping,
    });
    await api.ok('GET', '/admin/operators');
    await api.ok('DELETE', '/admin/operators/jane');
  });
});

test('errors have a code, including those that no route produces', () => {
  allowWarnings('access denied', 'login failed', 'request failed with an internal error');
  return withMembers(async (start) => {
    const node = await start('a', {});
    const anonymous = new ApiClient(node.url, coverage);
    const jane = { name: 'jane', role: 'auditor' };
    const api = await administratorOf(node);
    const { token } = await api.ok('POST', '/admin/operators', jane);

    await api.fails('invalid_request', 'GET', '/admin/certs?limit=0');
    await anonymous.fails('unauthenticated', 'GET', '/admin/certs');
    await api.as(token).fails('permission_denied', 'POST', '/admin/revoke?trial=true');
    await api
      .with({ Origin: 'https://other.test' })
      .fails('cross_site_request', 'GET', '/admin/certs');
    await api.fails('not_found', 'GET', '/admin/certs/ab');
    await api.fails('not_found', 'POST', '/admin/revoke', { serial: 'ab' });
    for (const path of ['/admin', '/admin/', '/admin/certs/ab/cd']) {
      await api.fails('unknown_route', 'GET', path);
    }
    await api.fails('method_not_allowed', 'DELETE', '/admin/certs');
    await api.fails('already_exists', 'POST', '/admin/operators', jane);
    await api.ok('GET', '/admin/log');
    await api.fails('not_enabled', 'GET', '/admin/log/entries/0');
    await api.fails('not_enabled', 'GET', '/admin/gossip/status');
    await api.fails('not_enabled', 'GET', '/admin/gossip/identity');
    await api.fails('too_large', 'POST', '/admin/revoke', { serial: 'a'.repeat(70_000) });
    await api
      .with({ 'Content-Type': 'text/plain' })
      .fails('unsupported_media_type', 'POST', '/admin/reload');

    const wrong = api.as(token.slice(0, -43) + 'A'.repeat(43));
    for (let i = 0; i < 6; i++) await wrong.fails('invalid_credentials', 'GET', '/admin/certs');
    await wrong.fails('locked_out', 'GET', '/admin/certs');

    const { settled } = node.audit;
    Object.assign(node.audit, { settled: () => Promise.reject(new Error('injected')) });
    await api.fails('internal_error', 'POST', '/admin/reload');
    Object.assign(node.audit, { settled });
    await node.engine.close();
    await api.fails('unavailable', 'GET', '/admin/certs');
  });
});

test('responses about pruning match their schemas', () => {
  allowWarnings('shared settings differ between nodes');
  return withMembers(async (start) => {
    const settings = '[server]\ncertificate_retention_days = 30';
    const node = await start('a', { gossip: {}, settings });
    const api = await administratorOf(node);
    await api.ok('POST', '/admin/retention/prune', { before: '2020-01-01' });
    for (const before of ['2999-01-01', 'May', '']) {
      await api.fails('invalid_request', 'POST', '/admin/retention/prune', { before });
    }
    await start('b', { gossip: { peers: [node.url] } });
    await poll(api, '/admin/retention', ({ waitsFor }) => waitsFor?.nodes[0] === 'b');
  });
});

test('responses that need the whole server match their schemas', async () => {
  const directory = tempDir();
  const file = join(directory, 'akamu.toml');
  const [port] = await freeStablePorts(1);
  const url = `http://127.0.0.1:${port}`;
  writeFileSync(
    file,
    `listen_addr = "127.0.0.1:0"
base_url = "http://localhost"
[tls]
enabled = false
[mtc]
enabled = true
trust_anchor_id = "32473.1"
[admin]
listen_addr = "127.0.0.1:${port}"
`,
  );
  createCasIn(directory);
  const server = await ServerProcess.start({
    name: 'akamu',
    command: process.execPath,
    args: [ENTRY_POINT, 'serve', '--config', file],
    cwd: directory,
    logFile: join(directory, 'log'),
    readyUrl: `${url}/readyz`,
  });
  try {
    assert.ok(existsSync(join(directory, 'data/ca')), 'the CA stays out of the checkout');
    const create = 'operator create jane --role administrator --json'.split(' ');
    const { token } = JSON.parse(await runAkamu([...create, '--config', file], directory));
    const api = new ApiClient(url, coverage).as(token);
    await api.ok('GET', '/admin/session');
    await api.ok('GET', '/admin/config');
    await poll(api, '/admin/log', ({ signed }) => signed);
    appendFileSync(file, 'max_failed_auth = 7\n');
    assert.not.equal((await api.ok('POST', '/admin/reload'))['changed'], {});
    appendFileSync(file, `[notices]\nwebhook_url = "${url}/no-webhook"\n`);
    await api.ok('POST', '/admin/reload');
    await api.ok('POST', '/admin/notifications/test');
    appendFileSync(file, 'no_such_setting = 1\n');
    await api.fails('invalid_config', 'POST', '/admin/reload');
  } finally {
    await server.stop();
  }
});

test('the tests above called every route and saw every schema', () => {
  const routes = ROUTES.map(({ method, path }) => `${method} ${path}`);
  assert.equal(
    routes.filter((route) => !coverage.routes.has(route)),
    [],
  );
  const titles = Object.keys(DOCUMENT['components'].schemas);
  // These need an external cosigner, a restore, a warning, or a re-keyed or removed CA.
  // The compiler checks their members.
  assert.equal(titles.filter((title) => !coverage.schemas.has(title)).sort(), [
    'CaIssuer',
    'CaRevocation',
    'DetailsTotal',
    'Explanation',
    'HeldJournal',
    'LocalCaKey',
    'LogCosigner',
    'LostPeriod',
    'OtherKey',
    'Unlisted',
  ]);
});

test.run();
