// The manual's settings for each provider, against a mock that behaves as that provider documents.

import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Faults } from '../../../tools/rig/faulty-provider.ts';
import { runCommand } from '../../cli/testing/command.ts';
import type { OperatorSide } from '../../node/engine.ts';
import type { Member } from '../../testing/member.ts';
import { newToken } from '../operators/token.ts';
import { CONSOLE, logIn, sessionOf, withProvider } from './testing/logins.ts';
import { oidcSettings } from './testing/settings.ts';

const PAGE = readFileSync(
  new URL('../../../docs/topics/single-sign-on.md', import.meta.url),
  'utf8',
);
const JANE = 'jane@example.com';
const VERIFIED = { email: JANE, email_verified: true };
const ENTRA = { groups: undefined, tid: 't-1', oid: 'o-1', preferred_username: JANE, upn: JANE };

const PROVIDERS: Record<string, Faults> = {
  'Microsoft Entra ID': {
    scopes: ['openid', 'profile', 'email'],
    claims: { ...ENTRA, email: 'other@example.com', roles: ['Akamu.Administrator'] },
  },
  Keycloak: {
    claims: { ...VERIFIED, resource_access: { akamu: { roles: ['administrator'] } } },
  },
  Okta: {
    authMethod: 'client_secret_basic',
    claims: { groups: undefined },
    userInfo: { ...VERIFIED, groups: ['Everyone', 'pki-admins'] },
  },
  Google: {
    scopes: ['openid', 'profile', 'email'],
    claims: { ...VERIFIED, groups: undefined, hd: 'example.com' },
  },
};

function settingsFromManual(provider: string, issuer: string): string {
  const block = PAGE.split(`### ${provider}\n`)[1]!.split(/```(?:toml)?\n/)[1]!;
  return block
    .replace(/^issuer = .*/m, `issuer = "${issuer}"`)
    .replace(/^console_url = .*/m, `console_url = "${CONSOLE}"`);
}

/** Returns a function that runs `akamu operator list` as a new administrator. */
async function listCommand(node: Member): Promise<() => Promise<string>> {
  const { text, operator, credential } = newToken();
  const admin = { operator, credential, name: 'admin', role: 'administrator' } as const;
  await (node.engine.operator() as OperatorSide).command({ kind: 'create-operator', ...admin });
  const env = { AKAMU_SERVER: node.url, AKAMU_TOKEN: text };
  return async () => (await runCommand(['operator', 'list'], { env })).out;
}

for (const [name, faults] of Object.entries(PROVIDERS)) {
  test(`the manual's settings for ${name} give a role and a readable name`, () =>
    withProvider(async (node, provider) => {
      node.reload({ settings: settingsFromManual(name, provider.issuer) });
      const session = await sessionOf(node, await logIn(node));
      assert.match(session, `"name":"oidc:${JANE}","role":"administrator"`);
    }, faults));
}

test('a login works without UserInfo, and with the only method that the provider offers', () =>
  withProvider(async (node, provider) => {
    const cases: readonly Faults[] = [
      { claims: { upn: JANE, unique_name: 'CORP\\jane' }, userInfo: { error: 'invalid_token' } },
      { metadata: { userinfo_endpoint: 'http://userinfo.invalid' } },
      { userInfo: { sub: 'other', groups: ['pki-admins'] } },
      {
        authMethod: 'client_secret_basic',
        metadata: { token_endpoint_auth_methods_supported: ['client_secret_basic'] },
      },
    ];
    for (const faults of cases) {
      provider.faults = faults;
      assert.match(await sessionOf(node, await logIn(node)), `"oidc:${JANE}","role":"ca_ra"`);
    }
    await node.logged(/UserInfo failed.*HTTP 400/);
  }));

test('operator list shows the last login, and a reload that withdraws its role ends the session', () =>
  withProvider(
    async (node, provider) => {
      const login = await logIn(node);
      const operatorList = await listCommand(node);
      const list = await operatorList();
      assert.match(list, /ca_ra +active/);
      for (const line of [`verified as ${JANE}`, 'subject jane', 'stable ID o-1'])
        assert.match(list, line);
      assert.match(list, /last login 20\d\d-.*\n +role from groups: help-desk/);
      const settings = oidcSettings(provider.issuer, CONSOLE);
      node.reload({ settings: settings.replace('help-desk', 'support') });
      assert.match(await sessionOf(node, login), 'no longer give its role');
      assert.match(await operatorList(), /ca_ra +no access.*no longer give this role/s);
      assert.is((await logIn(node)).status, 403);
      await node.logged(/login failed operator="?oidc:jane@example.com"? /);
      assert.match(await operatorList(), /ca_ra +no access.*denied at the last login/s);
    },
    { claims: { ...ENTRA, groups: ['help-desk'] } },
  ));

test.run();
