// Single sign-on with a real browser, a real provider and two nodes.

import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import { until } from '../../../tools/rig/until.ts';
import { UI } from '../../console/paths.ts';
import { suiteInChromium } from '../../console/testing/chromium.ts';
import { startProvider } from '../../openid/testing/real-provider.ts';
import type { Member } from '../../testing/member.ts';
import { withMembers } from '../../testing/members.ts';
import { CALLBACK_PATH, START_PATH } from './login.ts';
import { CLIENT_ID, CLIENT_SECRET, oidcSettings } from './testing/settings.ts';

const NAME = 'oidc:<i>jane@example.com';

async function asHost(node: Member, method: string, path: string): Promise<string> {
  const headers = { ...node.asHost(method, path), 'Content-Type': 'application/json' };
  return (await fetch(node.url + path, { method, headers })).text();
}

function untilShown(node: Member, path: string, text: string): Promise<void> {
  return until(
    async () => (await asHost(node, 'GET', path)).includes(text),
    () => `${path} never had ${text}`,
  );
}

suiteInChromium('single sign-on', (test, startBrowser) => {
  test('a person logs in across two nodes, changes groups, and is disabled', () =>
    withMembers(async (start, atEnd) => {
      allowWarnings('login failed');
      const port = await freeStablePort();
      const consoleUrl = `http://127.0.0.1:${port}`;
      const claims = { email: '<i>jane@example.com', email_verified: true, groups: ['pki-admins'] };
      const client = {
        id: CLIENT_ID,
        secret: CLIENT_SECRET,
        redirectUri: consoleUrl + CALLBACK_PATH,
      };
      const provider = await startProvider(client, { jane: claims });
      atEnd(provider.close);
      const method = 'client_auth_method = "client_secret_basic"';
      const settings = oidcSettings(provider.issuer, consoleUrl, method);
      const a = await start('a', { settings, gossip: {} });
      const b = await start('b', { settings, port, gossip: { peers: [a.url] } });
      const browser = await startBrowser();
      atEnd(() => browser.close());
      await untilShown(b, '/admin/gossip/status', '"reachable":true');
      const shows = (selector: string, text: string) => {
        return browser.until(
          `document.querySelector('${selector}')?.textContent.includes('${text}')`,
        );
      };
      const click = async (selector: string) => {
        await shows(selector, '');
        await browser.run(`setTimeout(() => document.querySelector('${selector}').click())`);
      };

      // Browsers share cookies between ports, as they would behind a load balancer.
      await browser.goTo(`${a.url}${START_PATH}?back=${UI}/operators`);
      await click('#jane');
      await shows('table', `Single sign-on, ${provider.issuer}`);
      assert.is(await browser.run('location.href'), `${b.url}${UI}/operators`);
      await untilShown(a, '/admin/audit?text=logged%20in', 'jane@example.com');
      await browser.goTo(`${a.url}${UI}/audit`);
      await shows('h1', 'Audit');
      await shows('.who', `${NAME} · administrator`);

      await click('.who button');
      claims.groups = ['help-desk'];
      await click('.sso a');
      await shows('.who', `${NAME} · CA RA`);

      await asHost(a, 'POST', `/admin/operators/${encodeURIComponent(NAME)}/disable`);
      await untilShown(b, '/admin/operators', '"disabled"');
      await browser.goTo(`${b.url}${UI}/certificates`);
      await click('.sso a');
      await shows('.notice', `${NAME} is permanently disabled`);
      assert.equal(
        browser.troubles.filter((line) => !/status of 40[134]/.test(line)),
        [],
      );
    }));
}).run();
