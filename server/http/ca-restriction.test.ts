// An operator who is limited to some CAs, at the admin listener: every route but a few is closed.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { UI } from '../console/paths.ts';
import { newToken } from '../features/operators/token.ts';
import { ROUTES } from '../routes.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import type { Member } from '../testing/member.ts';
import { withMembers } from '../testing/members.ts';

type SendRequest = (path: string, method?: string, body?: object) => Promise<Response>;

async function operatorFor(member: Member, name: string, ...cas: string[]): Promise<SendRequest> {
  const view = member.engine.operator();
  assert.is.not(view, 'stopped');
  const { text, operator, credential } = newToken();
  const identity = { operator, name, role: 'ca_ra', cas, credential } as const;
  if (view !== 'stopped') await view.command({ kind: 'create-operator', ...identity });
  const headers = { Authorization: `Bearer ${text}`, 'Content-Type': 'application/json' };
  return (path, method = 'GET', body) => {
    const init = { method, headers, redirect: 'manual' } as const;
    return fetch(member.url + path, { ...init, ...(body && { body: JSON.stringify(body) }) });
  };
}

test('a restricted operator works with certificates of its CAs, and nothing else', () => {
  return withMembers(async (start) => {
    const member = await start('a', {});
    const client = new AcmeClient();
    await client.register(member, { contact: ['mailto:ops@example.com'] });
    await client.certificate([member], 'www.example.com');
    const [own, others] = [
      await operatorFor(member, 'own', 'default'),
      await operatorFor(member, 'others', 'lab'),
    ];
    const listed = async (send: SendRequest): Promise<readonly { serial: string }[]> => {
      return ((await (await send('/admin/certs?name=www')).json()) as { items: [] }).items;
    };
    assert.equal(await listed(others), []);
    const [{ serial } = { serial: '' }] = await listed(own);
    assert.is((await others(`/admin/certs/${serial}`)).status, 404);
    assert.is((await own(`/admin/certs/${serial}`)).status, 200);
    assert.is((await others('/admin/revoke', 'POST', { serial })).status, 404);
    assert.is((await others('/admin/revoke', 'POST', { serial: 'ab' })).status, 404);
    const noted = member.lines.filter((line) => line.includes('access denied'));
    assert.is(noted.length, 2, 'of what there is');
    assert.match(noted[1]!, 'act="POST /admin/revoke" role="ca_ra" cas="lab" by="others"');
    assert.is((await own('/admin/revoke', 'POST', { serial })).status, 200);

    const open = new Set([
      '/admin/certs',
      '/admin/certs/{serial}',
      '/admin/certs/{serial}/same-holder',
      '/admin/certs/sign',
      '/admin/certs/preview',
      '/admin/certs/create',
      '/admin/revoke',
      '/admin/ca',
      '/admin/ca/{ca}',
      '/admin/findings',
    ]);
    const closed = ROUTES.filter(({ path, minRole }) => {
      return minRole !== 'nobody' && path !== '/admin/session' && !open.has(path);
    });
    assert.ok(closed.length > 20);
    for (const { method, path } of closed) {
      const reply = await own(
        path.replace(/\{\w+\}/g, 'x'),
        method,
        method === 'GET' ? undefined : {},
      );
      assert.is(reply.status, 403, `${method} ${path}`);
      assert.match(await reply.text(), /is restricted to certificates from these CAs: default/);
    }
    assert.is((await own('/admin/ca/default')).status, 200);
    // Accounts belong to no CA, so their contacts stay hidden.
    for (const path of ['/admin/certs', `/admin/certs/${serial}`, '/admin/certs?format=csv']) {
      assert.not.match(await (await own(path)).text(), 'ops@example.com');
    }
    const first = await own(`${UI}/`);
    assert.equal([first.status, first.headers.get('location')], [303, `${UI}/certificates`]);
    const page = await (await own(`${UI}/certificates`)).text();
    assert.match(page, 'www.example.com');
    assert.not.match(page, `${UI}/accounts`);
  });
});

test.run();
