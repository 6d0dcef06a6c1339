// Logins against a provider that misbehaves.

import type { ServerResponse } from 'node:http';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { hostTls } from '../../../io/pki/client-tls.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { Faults } from '../../../tools/rig/faulty-provider.ts';
import { until } from '../../../tools/rig/until.ts';
import { runCommand } from '../../cli/testing/command.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { codesOf } from '../../testing/checks.ts';
import { configOf } from '../../testing/installation.ts';
import type { Member } from '../../testing/member.ts';
import { newToken } from '../operators/token.ts';
import { OIDC_CHECKS } from './checks.ts';
import { CALLBACK_PATH, START_PATH } from './login.ts';
import { CONSOLE, logIn, sessionOf, withProvider } from './testing/logins.ts';
import { CLIENT_SECRET, oidcSettings } from './testing/settings.ts';

allowWarnings('login failed');

const ROLE_IN_USER_INFO: Faults = {
  claims: { groups: undefined },
  userInfo: { groups: ['pki-admins'] },
};

const BOTH_METHODS = {
  token_endpoint_auth_methods_supported: ['client_secret_basic', 'client_secret_post'],
};

async function asHost(node: Member, path: string): Promise<string> {
  const response = await fetch(node.url + path, { headers: node.asHost('GET', path) });
  assert.is(response.status, 200);
  return response.text();
}

test('each invalid login is refused with its cause, and without the client secret', () =>
  withProvider(async (node, provider) => {
    const noRole = { groups: undefined };
    const cases: readonly (readonly [cause: string, faults: Faults, params?: object])[] = [
      ['remove the scopes', { scopes: ['openid'] }],
      ['client_auth_method', { authMethod: 'client_secret_basic', metadata: BOTH_METHODS }],
      ['signing key', { algorithm: 'HS256' }],
      [
        'signing key',
        {
          algorithm: 'HS512',
          metadata: { id_token_signing_alg_values_supported: ['ES256', 'HS512'] },
        },
      ],
      ['signing key', { metadata: { id_token_signing_alg_values_supported: ['HS256'] } }],
      ['put your tenant ID', { metadata: { issuer: 'https://other.test/{tenantid}/v2.0' } }],
      [
        '(AADSTS7000222)',
        {
          tokenError: {
            error: 'invalid_client',
            error_description: `AADSTS7000222: ${CLIENT_SECRET}`,
          },
        },
      ],
      ['wrong issuer', { claims: { iss: 'https://other.test' } }],
      ['wrong issuer', {}, { iss: 'https://other.test' }],
      ['issuer is &quot;https://other.test', { metadata: { issuer: 'https://other.test' } }],
      ['wrong audience', { claims: { aud: 'other' } }],
      ['wrong nonce', { claims: { nonce: 'other' } }],
      ['wrong nonce', { claims: { nonce: undefined } }],
      ['did not start in this browser', {}, { state: 'other' }],
      ['has expired', { claims: { exp: 1 } }],
      ['signature verification failed', { hasWrongSignature: true }],
      ['subject', { claims: { sub: '' } }],
      ['has no role here', { claims: noRole, userInfo: { sub: 'other', groups: ['pki-admins'] } }],
      ['access_denied (&lt;b&gt;)', {}, { error: 'access_denied', error_description: '<b>' }],
      [
        'check client_id',
        { tokenError: { error: 'invalid_client', error_description: CLIENT_SECRET } },
      ],
      ['[redacted]', { tokenError: { error: CLIENT_SECRET } }],
      ['HTTP 400', { metadata: { error: 'broken' } }],
      ['larger than 1 MiB', { claims: noRole, userInfo: { name: 'x'.repeat(2 ** 20) } }],
    ];
    for (const [cause, faults, params] of cases) {
      provider.faults = faults;
      const response = await logIn(node, params);
      const page = await response.text();
      assert.match(page, cause, `${cause}: ${page}`);
      assert.not.match(page, CLIENT_SECRET);
      assert.equal([response.ok, response.headers.getSetCookie()], [false, []]);
    }
    const uninvited = await fetch(`${node.url}${CALLBACK_PATH}?code=a&state=b`);
    assert.match(await uninvited.text(), 'did not start in this browser');
    assert.equal(JSON.parse(await asHost(node, '/admin/operators')), { operators: [] });
    assert.not.match(node.lines.join() + (await asHost(node, '/admin/config')), CLIENT_SECRET);
  }));

test('a person without a role sees their account, and only the audit log has their claims', () =>
  withProvider(async (node, provider) => {
    provider.faults = { claims: { groups: ['guests'], email: '<b>@example.org' } };
    const page = await (await logIn(node)).text();
    assert.match(page, 'logged in as &lt;b&gt;@example.org, who has no role');
    assert.not.match(page, /claim|guests/);
    await node.logged(/login failed.*oidc:jane.*gives a role: guests.*role_claim/);
    const link = new URL(/href="([^"]+)">Try again/.exec(page)![1]!);
    const again = await fetch(node.url + link.pathname + link.search, { redirect: 'manual' });
    assert.match(again.headers.get('location')!, 'prompt=login');
  }));

test('a first login whose role may be in UserInfo is not refused during its outage', () =>
  withProvider(async (node, provider) => {
    for (const [status, expected] of [
      [503, 503],
      [401, 403],
    ] as const) {
      const respond = (response: ServerResponse) => void response.writeHead(status).end();
      provider.faults = { ...ROLE_IN_USER_INFO, outage: { path: '/userinfo', respond } };
      assert.is((await logIn(node)).status, expected);
    }
  }));

test('logins in two tabs both succeed', () =>
  withProvider(async (node) => {
    let cookie = '';
    const open = async (path: string) => {
      const response = await fetch(node.url + path, { redirect: 'manual', headers: { cookie } });
      cookie = response.headers.getSetCookie().at(-1)?.split(';')[0] ?? cookie;
      return response;
    };
    for (const { headers } of [await open(START_PATH), await open(START_PATH)]) {
      const granted = (await (await fetch(headers.get('location')!)).json()) as Record<
        string,
        string
      >;
      assert.is((await open(`${CALLBACK_PATH}?${new URLSearchParams(granted)}`)).status, 200);
    }
    assert.is(cookie, 'akamu_login=');
  }));

test('a rejected secret is a finding from the first login until the provider accepts it', () =>
  withProvider(
    async (node, provider) => {
      const config = configOf('.', oidcSettings(provider.issuer, CONSOLE));
      const findings = () => codesOf(OIDC_CHECKS, { config, tlsFor: () => hostTls });
      assert.is((await logIn(node)).status, 503);
      assert.equal(await findings(), ['oidc-unavailable']);
      provider.faults = {};
      assert.equal(await findings(), []);
    },
    { tokenError: { error: 'unauthorized_client' } },
  ));

test('an outage of any endpoint during a second login ends no session', () =>
  withProvider(async (node, provider) => {
    provider.faults = ROLE_IN_USER_INFO;
    const first = await logIn(node);
    const json = { 'Content-Type': 'application/json' };
    const failures: readonly ((response: ServerResponse) => void)[] = [
      (response) => response.writeHead(503).end(),
      (response) => response.writeHead(429).end(),
      (response) => response.destroy(),
      (response) => response.end('<html>'),
      (response) => response.writeHead(200, json).end('{}'),
    ];
    for (const path of ['/.well-known/openid-configuration', '/token', '/keys', '/userinfo']) {
      for (const respond of failures) {
        provider.faults = { ...ROLE_IN_USER_INFO, outage: { path, respond } };
        assert.is((await logIn(node)).status, 503, `${path} ${respond}`);
        assert.match(await sessionOf(node, first), '"role":"administrator"');
      }
    }
    provider.faults = { ...ROLE_IN_USER_INFO, userInfo: {} };
    assert.is((await logIn(node)).status, 403);
    assert.match(await sessionOf(node, first), 'invalid_credentials');
  }));

test('a timeout of UserInfo, before or within its response, ends no session', () =>
  withProvider(async (node, provider) => {
    const first = await logIn(node);
    let requests = 0;
    const respond = (response: ServerResponse) => {
      if (requests++ > 0) response.writeHead(200).write('{');
    };
    provider.faults = { ...ROLE_IN_USER_INFO, outage: { path: '/userinfo', respond } };
    const unanswered = logIn(node);
    await until(
      () => requests > 0,
      () => 'UserInfo got no request',
    );
    for (const login of await Promise.all([unanswered, logIn(node)])) {
      assert.is(login.status, 503);
      assert.match(await login.text(), /UserInfo failed .*timed out/);
    }
    assert.match(await sessionOf(node, first), '"role":"administrator"');
  }, ROLE_IN_USER_INFO));

test('a login stays on this site, and its session ends when [oidc] is removed', () =>
  withProvider(async (node, _, start) => {
    const login = await logIn(node, {}, '//other.test');
    assert.is(login.headers.get('refresh'), '0; url=/admin/ui/');
    assert.match(login.headers.getSetCookie()[0]!, 'SameSite=Strict; Secure');
    assert.match(await sessionOf(node, login), '"name":"oidc:jane","role":"ca_ra"');
    await node.close();
    const restarted = await start('a');
    assert.match(await sessionOf(restarted, login), 'session_expired');
    assert.is((await logIn(restarted)).status, 404);
  }));

test('a reload that deletes [oidc] ends single sign-on', () =>
  withProvider(async (node) => {
    node.reload({ settings: '' });
    assert.is((await logIn(node)).status, 404);
  }));

test('without the provider, a node starts, issues and reports it', () =>
  withProvider(
    async (node, provider) => {
      const client = new AcmeClient();
      await client.register(node);
      await client.certificate([node], 'www.example.com');
      await asHost(node, '/admin/operators');
      assert.match(await (await logIn(node)).text(), 'cannot reach the provider');
      const config = configOf('.', oidcSettings(provider.issuer, CONSOLE));
      const findings = () => codesOf(OIDC_CHECKS, { config, tlsFor: () => hostTls });
      assert.equal(await findings(), ['oidc-unavailable']);
      provider.faults = {};
      await until(
        async () => (await findings()).length === 0,
        () => 'the finding did not end',
      );
      assert.is((await logIn(node)).status, 200);
    },
    { isDown: true },
  ));

test('undoing changes without questions does not lock out people who have only logged in', () =>
  withProvider(async (node, provider) => {
    allowWarnings('a stolen node can forge times', 'kept operator oidc', 'kept role oidc');
    const { text, operator, credential } = newToken();
    const admin = { operator, credential, name: 'admin', role: 'administrator' } as const;
    await (node.engine.operator() as OperatorSide).command({ kind: 'create-operator', ...admin });
    const sinceMs = Date.now() + 1;
    await until(
      async () => Date.now() > sinceMs,
      () => 'the clock has stopped',
    );
    await logIn(node);
    provider.faults = { claims: { groups: ['pki-admins'] } };
    await logIn(node);
    const line = `cluster changes --undo --yes --since ${new Date(sinceMs).toISOString()}`;
    const env = { AKAMU_SERVER: node.url, AKAMU_TOKEN: text };
    const { code, out, err } = await runCommand(line.split(' '), { env });
    assert.is((await logIn(node)).status, 200);
    assert.is(code, 0, err);
    assert.match(err, /kept operator oidc:jane.*kept role oidc:jane/s);
    assert.not.match(out, 'token');
  }));

test.run();
