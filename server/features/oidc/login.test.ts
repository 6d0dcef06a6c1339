// Logins that this node refuses, whatever the provider says.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { assertBudgetIsRestored } from '../../../io/testing/budget.ts';
import { fakeRequest } from '../../../io/testing/fake-http.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { newAttempt } from '../../openid/attempt.ts';
import { readConfig } from '../../testing/config.ts';
import type { SignOnRequest } from '../operators/single-sign-on.ts';
import { CALLBACK_PATH, OIDC_LOGIN, START_PATH } from './login.ts';
import { CONSOLE, logIn, withProvider } from './testing/logins.ts';
import { oidcSettings } from './testing/settings.ts';

const KEY = new Uint8Array(32);

// These logins wait for their TLS settings, and never reach a provider.
test('after any failed logins, all 64 slots are free again', async () => {
  const loaded = readConfig(oidcSettings('https://127.0.0.1:1', 'https://ca.test'), 'akamu.toml');
  assert.ok(loaded.ok);
  const { text, state } = newAttempt(KEY, '', Date.now());
  const [cookie, url] = [`akamu_login=${text}`, `/?state=${state}`];
  await assertBudgetIsRestored(
    ['callback', 'no cookie', 'not encrypted', 'exception'],
    (hold) => ({
      limit: 64,
      refusal: /too many logins/,
      start: async (shape) => {
        const socket = {
          remoteAddress: '192.0.2.1',
          localPort: 1,
          encrypted: shape !== 'not encrypted',
        };
        const request = {
          message: fakeRequest({ socket, url, headers: shape === 'callback' ? { cookie } : {} }),
          server: {
            config: () => loaded.config,
            secret: () => (shape === 'exception' ? assert.unreachable() : { key: () => KEY }),
            tlsFor: () => () => hold().then(() => Promise.reject(new Error('no trust store'))),
          },
          authentication: { reportFailure() {} },
        };
        const path = shape === 'callback' || shape === 'no cookie' ? CALLBACK_PATH : START_PATH;
        return (await OIDC_LOGIN.serve(path, request as unknown as SignOnRequest))!.body;
      },
    }),
    3,
  );
});

test('a callback is refused without its cookie, without TLS, and on a node that has stopped', () =>
  withProvider(async (node) => {
    allowWarnings('login failed');
    const uninvited = await fetch(node.url + CALLBACK_PATH);
    assert.match(await uninvited.text(), 'did not start in this browser');
    const loaded = readConfig(oidcSettings('https://127.0.0.1:1', CONSOLE), 'akamu.toml');
    const remote = await OIDC_LOGIN.serve(CALLBACK_PATH, {
      message: fakeRequest({ socket: { remoteAddress: '192.0.2.1' } }),
      server: { config: () => loaded.ok && loaded.config },
      authentication: { reportFailure() {} },
    } as unknown as SignOnRequest);
    assert.match(String(remote?.body), 'must use HTTPS');
    await node.engine.close();
    const login = await logIn(node);
    assert.equal([login.status, login.headers.getSetCookie()], [503, []]);
    assert.match(await login.text(), 'not ready: stopping');
  }));

test.run();
