import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, serialIn } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { Rig } from '../../../testing/rig.ts';
import type { IssuerPolicy } from '../../ca/policy.ts';

const of = (serial: string, ca = 'default'): string => `/ca/${ca}/status/${serial}`;

test('a certificate that this CA did not issue has no status', () => {
  const client = Client.registered(new Rig());
  const serial = serialIn(client.certificate(['a.example.com']).url);
  refused(client.get(of('0a')), 'malformed', /certificate is unknown/, 404);
  refused(client.get(of(serial, 'none')), 'malformed', /CA not found/, 404);
});

test('a certificate is good until revoked, and revocation is immediate and permanent', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { url, pem } = client.certificate(['a.example.com']);
  assert.is(JSON.parse(accepted(client.get(of(serialIn(url)))).text).status, 'good');
  accepted(client.revoke(pem, { reason: 4 }));
  const body = JSON.parse(accepted(client.get(of(serialIn(url)))).text);
  assert.is(body.status, 'revoked');
  assert.is(body.reason, 4);
  const asOpensslWritesIt = serialIn(url).toUpperCase();
  assert.equal(JSON.parse(accepted(client.get(of(asOpensslWritesIt))).text), body);
  assert.is(Date.parse(body.since), Math.floor(rig.now.wallMs / 1000) * 1000);
});

test("RFC 6960 §2.7: a compromised issuer's certificates are revoked, unless they already were", () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const [live, revoked] = ['a', 'b'].map((name) => client.certificate([`${name}.example.com`]));
  accepted(client.revoke(revoked!.pem, { reason: 4 }));
  const statusOf = (url: string) => JSON.parse(accepted(client.get(of(serialIn(url)))).text);
  const issuer = { id: 'default', keyId: '', untrusted: [] } as const;
  const atMs = rig.now.wallMs - 60_000;
  const configure = (standing: IssuerPolicy) => rig.configure({ issuers: [standing] });
  configure(issuer);
  assert.is(statusOf(live!.url).status, 'good');
  for (const [given, shown] of [
    [1, 2],
    [2, 2],
    [5, 5],
    [10, 10],
  ] as const) {
    configure({ ...issuer, compromise: { atMs, reason: given } });
    const { status, since, reason } = statusOf(live!.url);
    assert.equal([status, Date.parse(since), reason], ['revoked', atMs, shown]);
    assert.is(statusOf(revoked!.url).reason, 4);
  }
  refused(client.get(of('0a')), 'malformed', /certificate is unknown/, 404);
});

test("every node knows another node's certificates, and soon learns of its revocations", () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const client = Client.registered(cluster.rig('a'));
  const { url, pem } = client.certificate(['a.example.com']);
  const seen = (node: string): string => {
    return JSON.parse(accepted(new Client(cluster.rig(node)).get(of(serialIn(url)))).text).status;
  };
  for (const node of ['a', 'b', 'c']) assert.is(seen(node), 'good');
  accepted(client.revoke(pem));
  assert.is(seen('a'), 'revoked');
  cluster.run(1);
  for (const node of ['b', 'c']) assert.is(seen(node), 'revoked');
});

test.run();
