// The rules for a `[tokens]` section with `client_secret`.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { effectiveConfig } from '../../../config/effective.ts';
import { fingerprints } from '../../../config/fingerprints.ts';
import { reloadErrors } from '../../../config/reload.ts';
import { parseLoaded } from '../../../config/testing/settings.ts';
import { collectWarnings } from '../../../config/warnings.ts';
import { readConfig } from '../../../testing/config.ts';
import { peopleSettings } from '../testing/person.ts';

const ENTRA = 'https://login.microsoftonline.com';
const GOOD = at('https://login.test');

function at(issuer: string): string {
  return `base_url = "https://ca.test"\n[tls]\nenabled = false\n${peopleSettings(issuer)}`;
}

function withoutSecret(text: string): string {
  return text.replace(/^client_secret.*/m, '');
}

function errors(text: string): string {
  const result = readConfig(text, 'akamu.toml');
  return result.ok ? '' : result.errors.map(({ message, fix }) => `${message}: ${fix}`).join('\n');
}

test('what is dangerous for people is refused, but stays valid for workloads', () => {
  const editable = ['name', 'given_name', 'family_name', 'nickname', 'preferred_username'];
  const tenants = ['common', 'Organizations', 'consumers', '9188040d-6c67-4c5b-b112-36a304b66dad'];
  for (const [text, error] of [
    [at('https://accounts.google.com'), 'require hd'],
    [at('https://Accounts.Google.com./'), 'require hd'],
    ...tenants.map((tenant) => [at(`${ENTRA}/${tenant}/v2.0`), 'TENANT_ID']),
    [at('https://login.live.com'), 'TENANT_ID'],
    [at(`${ENTRA}/{tenantid}/v2.0`), 'TENANT_ID'],
    [at('https://login.microsoftonline.us/common'), 'TENANT_ID'],
    [at('https://login.partner.microsoftonline.cn/common/v2.0'), 'TENANT_ID'],
    [at(`https://sts.windows.net/${tenants[3]}/`), 'TENANT_ID'],
    ...editable.map((claim) => [GOOD.replace('{email:', `{${claim}:`), `edit their ${claim} `]),
    ...editable.map((claim) => [GOOD.replace('groups =', `${claim} =`), `edit their ${claim} `]),
    [GOOD.replace('https://ca.test', 'http://ca.test'), 'use an https:// base_url'],
    [GOOD.replace('https://ca.test', 'http://localhost'), 'use an https:// base_url'],
    [`${GOOD}jwks_url = "https://login.test/keys"`, 'remove jwks_url'],
    [`${GOOD}jwks_file = "keys.json"`, 'remove jwks_file'],
  ] as [string, string][]) {
    assert.match(errors(text), error, text);
    assert.is(errors(withoutSecret(text)), '');
  }
  assert.match(errors(at('http://login.test')), 'cannot be fetched securely');
  assert.match(errors(GOOD.replace('hidden-secret', '')), 'is empty');
});

test("the usual providers' settings are valid, without EST", () => {
  for (const text of [
    at('https://accounts.google.com').replace('groups =', 'hd ='),
    at(`${ENTRA}/72f988bf-0000-41af-91ab-2d7cd011db47/v2.0`).replace('{email:', '{upn:'),
    at(`${ENTRA}/common-goods.onmicrosoft.com/v2.0`),
    `${at('https://login.test/common')}scopes = ["email", "groups"]`,
  ]) {
    assert.not.match(JSON.stringify(collectWarnings(parseLoaded(text))), 'tokens');
  }
});

test('client_secret is shared and never shown, and a reload cannot delete it alone', () => {
  const { config } = parseLoaded(GOOD);
  const workloads = parseLoaded(withoutSecret(GOOD));
  assert.match(reloadErrors(config, workloads)[0]!.message, 'would let bearer tokens enroll');
  assert.equal(reloadErrors(config, parseLoaded(GOOD.split('[tokens.')[0]!)), []);
  assert.equal(reloadErrors(config, parseLoaded(GOOD.replace('hidden-secret', 'next'))), []);
  const [ours, theirs] = [config, workloads.config].map((each) =>
    fingerprints(each, new Uint8Array(32)),
  );
  assert.not.equal(ours, theirs);
  assert.not.match(JSON.stringify(effectiveConfig(config)), 'hidden-secret');
});

test.run();
