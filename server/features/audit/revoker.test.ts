// A revoked certificate's page shows who revoked it, to those who may read the audit log.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { UI } from '../../console/paths.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { Member } from '../../testing/member.ts';

let node: Member;

test.before(async () => {
  node = await Member.start({ directory: tempDir(), name: 'node' });
});
test.after(() => node.close());

/** Creates an operator, and returns a function that sends their requests. */
async function operator(name: string, rights: object) {
  const created = await node.admin('/admin/operators', { name, ...rights });
  const { token } = (await created.json()) as { token: string };
  const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
  return async (path: string, body?: object): Promise<string> => {
    const post = body && { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(node.url + path, { headers, ...post });
    assert.is(response.status, 200, path);
    return response.text();
  };
}

test('each of many revocations names its first revoker, except to a limited operator', async () => {
  const jane = await operator('jane', { role: 'ca_ra' });
  const joe = await operator('joe', { role: 'ca_ra' });
  const limited = await operator('lim', { role: 'ca_ra', cas: ['main'] });
  const client = new AcmeClient();
  await client.register(node);
  const serials: string[] = [];
  for (let n = 0; n < 6; n++) {
    serials.push((await client.certificate([node], `h${n}.example.com`)).url.split(/[/?]/)[5]!);
  }
  await Promise.all(serials.map((serial, n) => (n % 2 ? joe : jane)('/admin/revoke', { serial })));
  await joe('/admin/revoke', { serial: serials[0], reason: 1 });

  for (const [n, serial] of serials.entries()) {
    const page = await jane(`${UI}/certificates/${serial}`);
    assert.match(page, ` by ${n % 2 ? 'joe' : 'jane'}. Reason`);
    const entries = await jane(/href="([^"]*)">See its audit entries/.exec(page)![1]!);
    assert.is(entries.match(/ revoked certificate /g)!.length, n === 0 ? 2 : 1);
    assert.is(entries.match(/ obtained certificate /g)!.length, 1);
  }
  for (const path of [`${UI}/certificates`, '/admin/certs']) {
    assert.not.match(await limited(`${path}/${serials[0]}`), /jane|audit entries/);
  }
  assert.not.match(await jane('/admin/audit?type=operator'), 'act refused');
});

test.run();
