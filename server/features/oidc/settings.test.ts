import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { effectiveConfig } from '../../config/effective.ts';
import { renderErrors } from '../../config/error.ts';
import { collectWarnings } from '../../config/warnings.ts';
import { codesOf } from '../../testing/checks.ts';
import { readConfig } from '../../testing/config.ts';
import { joinedConfig } from '../cluster/joined-config.ts';
import { sharedSettings } from '../cluster/shared-settings.ts';
import { OIDC_CHECKS } from './checks.ts';
import type {} from './settings.ts';
import { CLIENT_SECRET, oidcSettings } from './testing/settings.ts';

const ISSUER = 'https://login.example/realm';
const CONSOLE = 'https://ca.example';
const VALID = oidcSettings(ISSUER, `${CONSOLE}/`);

test('mistakes are explained, and the client secret is never shown', () => {
  for (const [text, expected] of [
    [oidcSettings('http://login.example', CONSOLE), 'issuer is not encrypted'],
    [oidcSettings(ISSUER, 'http://ca.example'), 'console_url is not encrypted'],
    [oidcSettings(`${ISSUER}/.well-known/openid-configuration`, CONSOLE), `use "${ISSUER}"`],
    [oidcSettings(ISSUER, `${CONSOLE}/admin/ui/`), `use "${CONSOLE}"`],
    [oidcSettings(ISSUER, CONSOLE, 'role_claim = "name"'), 'can choose their role'],
    [VALID.split('[oidc.roles]')[0]!, 'no one could log in'],
    [VALID.replace('client_secret', 'client_secert'), 'client_secret'],
    [VALID, '"client_secret":"[redacted]"'],
  ] as const) {
    const read = readConfig(text, 'akamu.toml');
    const shown = read.ok
      ? JSON.stringify([
          effectiveConfig(read.config),
          collectWarnings({ ...read, file: 'f', text }),
        ])
      : renderErrors(read.errors);
    assert.match(shown, expected);
    assert.not.match(shown, CLIENT_SECRET);
  }
});

test('a joining node gets the whole section', () => {
  const first = readConfig(`base_url = "${CONSOLE}"\n${VALID}`, 'first');
  assert.ok(first.ok);
  const route = { url: 'http://10.0.0.5:8081', ownAddress: '10.0.0.7' };
  const text = joinedConfig({ ...sharedSettings(first.config), urls: [route.url] }, route);
  const joined = readConfig(text, 'joined');
  assert.equal(joined.ok && joined.config.oidc, first.config.oidc);
});

test('without the section, the provider is not checked', async () => {
  assert.equal(await codesOf(OIDC_CHECKS, { config: {} }), []);
});

test.run();
