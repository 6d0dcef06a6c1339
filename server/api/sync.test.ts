// Searches on a node whose peer is up, and then down.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { runCommand } from '../cli/testing/command.ts';
import { UI } from '../console/paths.ts';
import type { Member } from '../testing/member.ts';
import { withMembers } from '../testing/members.ts';
import { UNREACHABLE_HEADER } from './headers.ts';
import { ApiClient, Coverage } from './testing/api-client.ts';

const SEARCHES = ['certs', 'certs?format=csv', 'accounts', 'orders', 'eab', 'operators', 'audit'];

function get(member: Member, path: string): Promise<Response> {
  const target = `/admin/${path}`;
  return fetch(member.url + target, { headers: member.asHost('GET', target) });
}

test('every answer from the records names the members that it leaves out', async () => {
  allowWarnings('may be incomplete');
  await withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: { peers: [a.url] } });
    await a.kill();
    for (const path of SEARCHES) {
      const { status, headers } = await get(b, path);
      assert.equal([status, headers.get(UNREACHABLE_HEADER)], [200, a.url], path);
    }
    assert.is((await get(b, 'config')).headers.get(UNREACHABLE_HEADER), null);
    const missing = await get(b, 'certs/ab');
    assert.is(missing.status, 404);
    assert.match(await missing.text(), 'certificate not found, but a is unreachable');
    const target = `${UI}/certificates`;
    const page = await fetch(b.url + target, { headers: b.asHost('GET', target) });
    assert.match(await page.text(), 'may be incomplete:</b> a is unreachable');
    const operator = { name: 'jane', role: 'ca_ra' };
    const { token } = await new ApiClient(b.url, new Coverage())
      .with(b.asHost('POST', '/admin/operators', JSON.stringify(operator)))
      .ok('POST', '/admin/operators', operator);
    const env = { AKAMU_SERVER: b.url, AKAMU_TOKEN: token };
    const revoke = ['cert', 'revoke', '--name', 'a.test', '--yes'];
    const { code, err } = await runCommand(revoke, { env });
    assert.is(code, 1, err);
    assert.is(err.split('may be incomplete: a is unreachable').length, 2, err);
  });
});

test.run();
