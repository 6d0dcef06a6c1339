// Malformed and extreme messages from a member. The simulator fuzzes more with `--liars`.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MAX_ORIGINS } from '../../crdt/version-vector.ts';
import type { Json } from '../../lib/json.ts';
import { Client, path } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { EMPTY_PAGE } from '../../testing/empty-page.ts';
import type { Rig } from '../../testing/rig.ts';

/** A two-node cluster with some data. */
function pair(): { cluster: Cluster; rig: Rig } {
  const cluster = new Cluster(['a', 'b']);
  const rig = cluster.rig('a');
  Client.registered(rig);
  cluster.run(2);
  return { cluster, rig };
}

function deliver(rig: Rig, lie: { readonly [member: string]: Json }): void {
  rig.submit({ kind: 'sync-response', from: 'b', page: { ...EMPTY_PAGE, ...lie } });
}

/** Log lines that name the peer. */
function blamed(rig: Rig): readonly string[] {
  return rig.effects.flatMap((effect) => {
    return effect.kind === 'log' && effect.fields['peer'] === 'b' ? [effect.message] : [];
  });
}

function origins(rig: Rig): number {
  return [...rig.metadata.keys()].filter((name) => name.startsWith('replica/seen/')).length;
}

test('an invalid page is rejected, and its sender is logged', () => {
  const { rig } = pair();
  deliver(rig, { records: 'none' });
  deliver(rig, { clockMs: 'nonsense' });
  assert.is(blamed(rig).filter((line) => line === 'rejected invalid data from peer').length, 2);
});

test('a node takes a fresh origin each time that a peer has more of its writes', () => {
  const { cluster, rig } = pair();
  const used = new Set<string>();
  for (let i = 0; i < 50; i++) {
    const origin = rig.metadata.get('replica/origin')!;
    used.add(origin);
    deliver(rig, { known: [origin, 1_000_000] });
  }
  assert.is(used.size, 50);
  Client.registered(rig);
  cluster.run(4);
  assert.is(cluster.rig('b').database.size, rig.database.size);
});

test('a peer that reports too many origins is rejected, and gossip continues', () => {
  const { cluster, rig } = pair();
  const digest = { day: 0, sum: null };
  for (let page = 0; page < 3; page++) {
    const names = Array.from({ length: MAX_ORIGINS * 0.4 }, (_, i) => `z.${page}-${10_000 + i}`);
    deliver(rig, { complete: { vector: names.map((name) => [name, 1]), digest } });
  }
  assert.ok(origins(rig) < MAX_ORIGINS, `${origins(rig)} origins`);
  assert.ok(blamed(rig).includes('peer reported too many origins'));
  Client.registered(rig).order(['on.example.com']);
  cluster.run(4);
  assert.is(cluster.rig('b').database.size, rig.database.size);
});

/** A record in wire format, built to win against the stored one. */
function lie(kind: string, id: string, fields: { readonly [field: string]: Json }): Json {
  return [kind, id, 'liar.1', ++lies, fields];
}

let lies = 0;
const FIRST = '000000000000-0000-liar';
const LAST = 'ffffffffffff-ffff-liar';

test("a peer's claim to have expired all future days is ignored", () => {
  const { cluster, rig } = pair();
  const vector = [...rig.metadata].flatMap(([name, seq]): Json[] => {
    const [, origin] = /^replica\/seen\/(.+)$/.exec(name) ?? [];
    return origin === undefined ? [] : [[origin, Number(seq)]];
  });
  const digest = { day: Number.MAX_SAFE_INTEGER, sum: null };
  deliver(rig, { complete: { vector, digest } });
  assert.is(rig.metadata.get('replica/peer-day'), '0');
  cluster.run(4);
  assert.is(cluster.rig('b').metadata.get('replica/peer-day'), '0');
});

test('no node picks up an in-progress record of an unknown kind', () => {
  const { cluster, rig } = pair();
  deliver(rig, { records: [lie('zzz', 'x', { status: 'processing' })] });
  assert.ok(rig.database.has('zzz/x'), 'newer versions have kinds of their own');
  for (let minutes = 0; minutes < 10; minutes++) rig.advance(60_000);
  cluster.run(2);
  assert.is(cluster.rig('b').node.gauges.leases, 0);
  assert.is(rig.node.gauges.leases, 0);
});

test('an order with a nonexistent authorization gets no certificate, and nothing crashes', () => {
  const { rig } = pair();
  const client = Client.registered(rig);
  const order = client.order(['a.example.com']);
  const id = order.header('location')!.split('/').at(-1)!;
  const { made } = rig.record('order', id).fields as { made: { value: { [name: string]: Json } } };
  for (const authorizations of [['never-was'], ['../..', '%', `${'x'.repeat(200)}`]]) {
    const value = { ...made.value, authorizations };
    deliver(rig, {
      records: [lie('order', id, { made: { at: FIRST, value }, status: 'pending' })],
    });
  }
  // As if the authorization had not replicated yet: a lookup finds nothing.
  const { status, authorizations } = client.post(path(order.header('location')!), undefined).body;
  assert.is(status, 'pending');
  assert.is(client.post(path(authorizations[0]), undefined).status, 404);
  assert.is(client.finalize(order.body).status, 403);
});

test('counters and stamps at their maximum freeze only the data that contains them', () => {
  const { cluster, rig } = pair();
  const client = Client.registered(rig);
  const id = client.kid.split('/').at(-1)!;
  const version = Number.MAX_SAFE_INTEGER;
  const { fields } = rig.record('account', id);
  const key = { ...(fields['key'] as { value: Json }), version, at: LAST };
  const contact = { version, at: LAST, value: ['mailto:liar@example.com'] };
  rig.validator = () => undefined;
  const order = client.order(['slow.example.com']).body;
  client.prove(order);
  const busy = String((order['authorizations'] as string[])[0])
    .split('/')
    .at(-1)!;
  const owner = {
    epoch: version - 1,
    renewals: version,
    claimedAt: FIRST,
    node: 'b',
    released: false,
  };
  const authorization = { ...rig.record('authorization', busy).fields, owner };
  deliver(rig, {
    records: [
      lie('account', id, { ...fields, key, contact }),
      lie('authorization', busy, authorization),
      lie('crl', 'default', { number: version }),
    ],
    clockMs: version,
  });
  assert.equal(rig.record('authorization', busy).fields['owner'], owner);
  assert.is(client.post(path(client.kid), { contact: [] }).status, 200);
  rig.validator = () => ({ ok: true });
  for (let minutes = 0; minutes < 10; minutes++) {
    rig.advance(60_000);
    cluster.deliver();
  }
  assert.is(rig.record('authorization', busy).fields['status'], 'valid', 'somebody does the work');
  const { pem } = client.certificate(['on.example.com']);
  assert.is(client.revoke(pem).status, 200);
  assert.is(client.get('/ca/crl').status, 200);
  const { database, metadata } = rig;
  cluster.restart('a', { database, metadata });
  client.rig = cluster.rig('a');
  client.rig.now = rig.now;
  cluster.run(4);
  assert.match(client.certificate(['again.example.com']).pem, /BEGIN CERTIFICATE/);
  assert.is(client.get('/ca/crl').status, 200);
});

test.run();
