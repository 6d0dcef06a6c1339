// The default certificate's usages on a real node, and the error for an operator who has yet to decide.

import { X509Certificate } from 'node:crypto';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { holderDer } from '../../../../core/testing/holder-der.ts';
import { OID } from '../../../../io/pki/x509/oids.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import type { CheckContext, Finding } from '../../../health/check.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { fixSuite, singleNode } from '../../../testing/fixes.ts';
import { standInValidator } from '../../../testing/member.ts';
import { akamu, createKey, Device, json, withEst } from '../../enrollment/testing/device.ts';
import {
  certificateOf,
  type Database,
  NOW,
  onEachDatabase,
  type Sample,
} from '../queries/testing/databases.ts';
import { clientAuthCheck } from './client-auth.ts';

const test = fixSuite();
const BOTH = [OID.serverAuth, OID.clientAuth];

test('only the setting adds clientAuth for hosts, and its absence is an error while that matters', async () => {
  allowWarnings('client-auth-open');
  const node = await withEst(await singleNode('[server]'));
  node.validator = standInValidator();
  const client = new AcmeClient();
  await client.register((await node.start()).server);
  const usages = async () => {
    return new X509Certificate((await client.certificate([node.server], 'host.test')).pem).keyUsage;
  };
  const isReported = async (setting: string) => {
    node.edit((text) => text.replace(/\[server\].*/s, `[server]\n${setting}`));
    await akamu(node, 'reload');
    await node.server.health.refresh();
    const finding = node.server.health.findings.find(({ code }) => code === 'client-auth-open');
    const { code, err } = await node.run('config', 'check');
    assert.is(code, finding ? 1 : 0, err);
    if (finding) assert.match(err.replace(/\s+/g, ' '), /host\.test.* default_client_auth = false/);
    return finding?.severity === 'error';
  };
  assert.equal(await usages(), [OID.serverAuth]);
  const router = await new Device('r1.net.test').enroll(node, await createKey(node));
  assert.equal(router.certificate!.keyUsage, BOTH);
  const { pem } = await json(node, 'cert', 'create', 'nas.test');
  assert.equal(new X509Certificate(pem).keyUsage, BOTH);
  assert.not(await isReported(''));

  assert.not(await isReported('default_client_auth = true'));
  assert.equal(await usages(), BOTH);
  assert.ok(await isReported(''));
  await akamu(node, 'config', 'check', '--start-only');
  assert.not(await isReported('default_client_auth = false'));
  assert.equal(await usages(), [OID.serverAuth]);
});

test.run();

function both(seq: number, more: Partial<Sample> = {}, profile?: string): StoredRecord {
  const der = holderDer({ purposes: ['serverAuth', 'clientAuth'] });
  const record = certificateOf(seq, { names: ['host.test'], from: -1, to: 9, der, ...more });
  if (profile) Object.assign((record.fields['made'] as { value: object }).value, { profile });
  return record;
}

async function run(
  { reader, node }: Pick<Database, 'reader' | 'node'>,
  check = clientAuthCheck(),
  nowMs = NOW,
) {
  const context = { reader, node, engine: {}, nowMs, config: { server: {} } };
  return ((await check.run(context as unknown as CheckContext, [])) as Finding[]).length;
}

onEachDatabase('certificates that would lose clientAuth', {
  'only a valid ACME certificate for hosts, without a profile of its own, counts': async (
    database,
  ) => {
    await database.write(
      ...['server', 'manual', 'imported'].map((account, at) => both(at + 1, { account })),
      both(4, { isRevoked: true }),
      both(5, { from: -9, to: -1 }),
      both(6, { der: holderDer({ purposes: ['serverAuth'] }) }),
      both(7, { enrollment: 'est-password' }),
      both(8, { identifiers: [{ type: 'permanent-identifier', value: 'C02XK1' }] }),
      both(9, {}, 'mesh'),
    );
    assert.is(await run(database), 0);
    for (const record of [both(1), both(1, { renewalOf: 'star' }), both(1, {}, 'mtc')]) {
      await database.clear();
      await database.write(record);
      assert.is(await run(database), 1);
    }
  },

  'a search that finds none is repeated only after a pause and a new certificate': async (
    database,
  ) => {
    const check = clientAuthCheck();
    const reader = {
      ...database.reader,
      rows: () => Promise.reject(new Error('it must not search')),
    };
    await database.write(both(1, {}, 'mesh'));
    assert.is(await run(database, check), 0);
    assert.is(await run({ ...database, reader }, check, NOW + 1000), 0);
    await database.write(both(2));
    assert.is(await run({ ...database, reader }, check), 0);
    assert.is(await run(database, check, NOW + 1000), 1);
  },
}).run();
