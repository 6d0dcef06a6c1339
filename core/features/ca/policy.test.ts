// An issuer answers to its aliases: the CA "default" is renamed to "prod".

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, serialIn } from '../../testing/client.ts';
import { accepted, refused } from '../../testing/expect.ts';
import { POLICY, Rig } from '../../testing/rig.ts';
import { CrlScan } from '../revocation/crl-entries.ts';
import { type CaPolicy, caById } from './policy.ts';

const [CA] = POLICY.cas;
const RENAMED: CaPolicy = { ...CA, id: 'prod', aliases: ['default'] };

function setUp() {
  const rig = new Rig();
  rig.lister = (order) => {
    const scan = new CrlScan(order);
    const serials: string[] = [];
    while (scan.query)
      serials.push(...scan.take(rig.select(scan.query)).map(({ serial }) => serial));
    return Buffer.from(JSON.stringify(serials));
  };
  const client = Client.registered(rig);
  const { url, pem } = client.certificate(['a.example.com']);
  const get = (target: string) => JSON.parse(accepted(client.get(target)).text);
  return { rig, client, pem, serial: serialIn(url), get };
}

function importRevocation(rig: Rig, ca: string, serial: string): string {
  const items = [{ ca, serial, revocation: { atMs: rig.now.wallMs, reason: 4 } }];
  return JSON.parse(String(rig.administer({ kind: 'import', items })!.body)).results[0].revocation;
}

test("a CA's own ID wins over another's alias", () => {
  assert.is(caById({ cas: [RENAMED, CA] }, 'default'), CA);
  assert.is(caById({ cas: [RENAMED] }, 'default'), RENAMED);
  assert.is(caById({ cas: [RENAMED] }, 'other'), undefined);
});

test('a revocation of an earlier certificate reaches the cached CRL and the status, by either ID', () => {
  const { rig, client, pem, serial, get } = setUp();
  rig.configure({ cas: [RENAMED] });
  assert.equal(get('/ca/prod/crl'), []);
  assert.is(get(`/ca/prod/status/${serial}`).status, 'good');
  accepted(client.revoke(pem));
  for (const id of ['prod', 'default']) {
    assert.equal(get(`/ca/${id}/crl`), [serial]);
    assert.is(get(`/ca/${id}/status/${serial}`).status, 'revoked');
  }
});

test('a cached CRL is replaced when an alias becomes known', () => {
  const { rig, client, pem, serial, get } = setUp();
  accepted(client.revoke(pem));
  rig.configure({ cas: [{ ...CA, id: 'prod' }] });
  assert.equal(get('/ca/prod/crl'), []);
  refused(client.get('/ca/default/crl'), 'malformed', /CA not found/, 404);
  rig.configure({ cas: [RENAMED] });
  assert.equal(get('/ca/prod/crl'), [serial]);
});

test('RFC 5280 §5.2.3: CRL numbers keep increasing', () => {
  const { rig, get } = setUp();
  get('/ca/crl');
  rig.configure({ cas: [RENAMED] });
  accepted(new Client(rig).get('/ca/crl.pem'));
  const [before, after] = rig.listOrders;
  assert.is(after!.number, before!.number + 1);
});

test('imported revocations stay, and an import finds earlier certificates', () => {
  const { rig, serial, get } = setUp();
  assert.is(importRevocation(rig, 'default', '0a'), 'imported');
  rig.configure({ cas: [RENAMED] });
  assert.is(importRevocation(rig, 'prod', '0a'), 'known');
  assert.is(importRevocation(rig, 'prod', serial), 'imported');
  assert.is(rig.select({ kind: 'certificate', state: 'revoked', limit: 9 }).length, 1);
  assert.equal(get('/ca/prod/crl'), [serial, '0a']);
  assert.is(get('/ca/prod/status/0a').status, 'revoked');
});

test('the directory of a former ID still takes orders', () => {
  const { rig, get } = setUp();
  rig.configure({ cas: [RENAMED] });
  const client = Client.registered(rig);
  const identifiers = [{ type: 'dns', value: 'b.example.com' }];
  assert.match(get('/acme/default/directory').newOrder, /\/acme\/default\/new-order$/);
  accepted(client.post('/acme/default/new-order', { identifiers }), 201);
});

test.run();
