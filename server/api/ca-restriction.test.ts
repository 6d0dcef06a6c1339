// An operator who is limited to one CA gets the same responses whether or not another CA has certificates.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Role } from '../../core/lib/role.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { UI } from '../console/paths.ts';
import { newToken } from '../features/operators/token.ts';
import type { OperatorSide } from '../node/engine.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { Member } from '../testing/member.ts';

test('the API and the console reveal nothing about certificates of other CAs', async () => {
  const directory = tempDir();
  const node = await Member.start({ directory, name: 'node' });
  const send = async (token: string, path: string, body?: object) => {
    const response = await fetch(`${node.url}${path}`, {
      headers: {
        Authorization: `Bearer ${token}`,
        ...(body && { 'Content-Type': 'application/json' }),
      },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    });
    return { status: response.status, text: await response.text() };
  };
  const create = async (name: string, role: Role, cas?: readonly string[]): Promise<string> => {
    const { text, operator, credential } = newToken();
    const command = { kind: 'create-operator', operator, name, role, credential } as const;
    const view = node.engine.operator() as OperatorSide;
    const answer = await view.command({ ...command, ...(cas && { cas }) });
    assert.ok(answer?.ok, JSON.stringify(answer));
    return text;
  };
  try {
    const root = await create('root', 'administrator');
    const lab = await create('lab', 'ca_ra', ['lab']);
    const observe = async (serial: string) => {
      const searches = ['', 'name=secret', 'notRenewed=true', 'state=revoked', `serial=${serial}`];
      const paths = [...searches.map((search) => `?limit=1&${search}`), `/${serial}`];
      const replies = [await send(lab, '/admin/revoke', { serial })];
      for (const path of paths) replies.push(await send(lab, `/admin/certs${path}`));
      for (const path of paths) replies.push(await send(lab, `${UI}/certificates${path}`));
      for (const search of searches) {
        for (const form of ['total=true&limit=1', 'total=true&after=1.a', 'format=csv']) {
          replies.push(await send(lab, `/admin/certs?${form}&${search}`));
        }
      }
      return replies.map(({ status, text }) => [status, text.replaceAll(serial, 'SERIAL')]);
    };
    const before = await observe('0123456789abcdef');
    const statuses = [200, 200, 200, 200, 200, 404];
    assert.equal(
      before.map(([status]) => status),
      [404, ...statuses, ...statuses, ...Array(15).fill(200)],
    );

    assert.equal(JSON.parse((await send(lab, '/admin/ca')).text), { items: [] });
    assert.match((await send(lab, `${UI}/cas`)).text, 'No CAs found');
    assert.is((await send(lab, '/admin/ca/default')).status, 404);
    assert.equal(await send(lab, '/admin/ca/default'), await send(lab, '/admin/ca/nothing'));
    for (const path of ['/cas/default', '/cluster'])
      assert.is.not((await send(lab, UI + path)).status, 200);

    const client = new AcmeClient();
    await client.register(node);
    for (const name of 'abc') await client.certificate([node], `${name}.secret.example.com`);
    const [{ serial }] = JSON.parse((await send(root, '/admin/certs')).text).items;
    assert.equal(await observe(serial), before);
    assert.is(JSON.parse((await send(root, '/admin/revoke', { serial })).text).changed, true);
    assert.equal(await observe(serial), before);
  } finally {
    await node.close();
  }
});

test.run();
