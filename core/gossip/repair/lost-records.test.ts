// A disk loses records that the node has stored and counted in its digest.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { digestFrom } from '../../crdt/digest.ts';
import { replicaFrom } from '../../crdt/metadata.ts';
import type { StoredRecord } from '../../crdt/record.ts';
import { DAY_MS } from '../../lib/time.ts';
import { SCHEMA } from '../../modules.ts';
import { Client, read } from '../../testing/client.ts';
import { Cluster, descriptorOf } from '../../testing/cluster.ts';
import { EMPTY_PAGE, EMPTY_REQUEST } from '../../testing/empty-page.ts';
import type { Rig } from '../../testing/rig.ts';

const HOUR_MS = 3_600_000;

function digestOf(rig: Rig): string {
  const replica = replicaFrom(SCHEMA, rig.metadata, 'any');
  assert.ok(replica !== undefined && 'digest' in replica);
  return digestFrom(replica.digest, 0);
}

function loseOne(database: Map<string, StoredRecord>, kind: string): string {
  const key = [...database.keys()].find((key) => key.startsWith(`${kind}/`))!;
  database.delete(key);
  return key;
}

function countsOf(rig: Rig): number {
  return rig.effects.filter((effect) => {
    return effect.kind === 'mark' && effect.name === 'a scrub finished';
  }).length;
}

function errorsOf(rig: Rig): readonly string[] {
  return rig.logs.filter(({ level }) => level === 'error').map(({ message }) => message);
}

test('a node scrubs its disk at startup, and recovers lost records', () => {
  const cluster = new Cluster(['a', 'b']);
  Client.registered(cluster.rig('a')).certificate(['one.example.com']);
  cluster.run(3);
  const { database, metadata } = cluster.rig('b');
  const lost = loseOne(database, 'certificate');
  cluster.restart('b', { database, metadata });
  cluster.run(6);
  const a = cluster.rig('a');
  const b = cluster.rig('b');
  assert.equal(b.database.get(lost)?.fields, a.database.get(lost)?.fields);
  assert.is(digestOf(b), digestOf(a));
  assert.ok(errorsOf(b).some((message) => /records are missing or corrupted/.test(message)));
  // After the start, and once more because the contents differed.
  assert.is(countsOf(b), 2);
});

test('a passive node recovers lost records after a partial push with nothing new', () => {
  const cluster = new Cluster(['a', 'b']);
  Client.registered(cluster.rig('a')).certificate(['one.example.com']);
  cluster.run(3);
  const { database, metadata } = cluster.rig('b');
  const lost = loseOne(database, 'certificate');
  cluster.peers.set('b', []);
  cluster.restart('b', { database, metadata });
  const b = cluster.rig('b');
  b.submit({ kind: 'sync-request', exchange: 0, from: 'a', ask: EMPTY_REQUEST, push: EMPTY_PAGE });
  // The cluster has no caller for the reply.
  const replyAt = b.outbox.findIndex(({ kind }) => kind === 'reply');
  b.outbox.splice(replyAt, 1);
  cluster.run(10);
  assert.ok(b.database.has(lost));
  assert.is(digestOf(b), digestOf(cluster.rig('a')));
});

test('a record lost at runtime that returns in a newer version counts once', () => {
  const cluster = new Cluster(['a', 'b'], { limits: { cacheRecords: 16 } });
  const client = Client.registered(cluster.rig('a'));
  // More than the cache holds, so that the account is read from disk.
  for (const order of ['one', 'two']) {
    client.order(Array.from({ length: 40 }, (_, i) => `${order}-${i}.example.com`));
    cluster.run(3);
  }
  const a = cluster.rig('a');
  const b = cluster.rig('b');
  loseOne(b.database, 'account');
  client.post(new URL(client.kid).pathname, { contact: ['mailto:new@example.com'] });
  cluster.run(8);
  assert.is(digestOf(b), digestOf(a));
  const before = errorsOf(b).length;
  for (const rig of cluster.rigs.values()) rig.advance(HOUR_MS);
  cluster.run(8);
  assert.is(errorsOf(b).length, before, 'they agree from then on');
});

/** Two nodes. The first loses a record at runtime, from both disk and cache. */
function withoutRecord(key: string): Cluster {
  const cluster = new Cluster(['a', 'b'], { limits: { cacheRecords: 16 } });
  const a = cluster.rig('a');
  a.administer({ kind: 'take-duty' });
  for (let i = 0; i < 20; i++) Client.registered(a);
  cluster.run(2);
  assert.ok(a.database.delete(key));
  return cluster;
}

test('a node that has lost its own record calls a new member without it', () => {
  const a = withoutRecord('node/a').rig('a');
  a.administer({ kind: 'register', descriptor: descriptorOf('c') });
  a.advance(1000);
  const call = a.outbox.find((each) => each.kind === 'send-sync' && each.peer === 'c');
  assert.ok(call?.kind === 'send-sync');
  assert.is(call.push, null);
});

test('a lease whose record is lost is not released', () => {
  const a = withoutRecord('lease/duty').rig('a');
  assert.equal(read(a.administer({ kind: 'leave' })!).body, { left: 0 });
  assert.not(a.database.has('lease/duty'));
});

test('an operator lost while the node runs is noticed by the purge and comes back, though cached', () => {
  const cluster = new Cluster(['a', 'b']);
  const a = cluster.rig('a');
  const b = cluster.rig('b');
  const operator = { operator: 'id', name: 'admin', credential: 'x'.repeat(43) };
  a.administer({ kind: 'create-operator', role: 'administrator', ...operator });
  cluster.run(3);
  const lost = loseOne(b.database, 'operator');
  for (let hour = 0; hour < 9; hour++) {
    for (const rig of cluster.rigs.values()) rig.advance(HOUR_MS);
    cluster.run(3);
  }
  assert.ok(a.database.has(lost));
  assert.equal(b.database.get(lost)?.fields, a.database.get(lost)!.fields);
  assert.is(digestOf(b), digestOf(a));
  assert.is(errorsOf(b).filter((message) => /a record is missing/.test(message)).length, 1);
});

for (const loser of ['a', 'b']) {
  test(`${loser} recovers a lost record although a wrong clock has expired days to come on b`, () => {
    const cluster = new Cluster(['a', 'b']);
    Client.registered(cluster.rig('a'));
    cluster.run(3);
    const b = cluster.rig('b');
    b.metadata.set('replica/horizon', String(Math.floor(b.now.wallMs / DAY_MS) + 40));
    const lost = loseOne(cluster.rig(loser).database, 'account');
    // Without a stored digest, the scrub notices no loss. Only a comparison with the peer does.
    cluster.rig(loser).metadata.set('replica/uncounted', '1');
    for (const [node, { database, metadata }] of cluster.rigs)
      cluster.restart(node, { database, metadata });
    cluster.run(10);
    assert.ok(cluster.rig(loser).database.has(lost));
    for (const rig of cluster.rigs.values()) {
      const { members } = read(rig.administer({ kind: 'status' })!).body;
      assert.is(members[0].digest, 'equal');
    }
  });
}

test('once its wrong expiry watermark is gone, a node compares and recovers expiring records again', () => {
  const cluster = new Cluster(['a', 'b']);
  Client.registered(cluster.rig('a')).certificate(['one.example.com']);
  cluster.run(3);
  const restart = () => {
    const { database, metadata } = cluster.rig('b');
    cluster.restart('b', { database, metadata });
  };
  const today = Math.floor(cluster.rig('b').now.wallMs / DAY_MS);
  cluster.rig('b').metadata.set('replica/horizon', String(today + 4000));
  restart();
  cluster.run(10);
  cluster.rig('b').metadata.delete('replica/horizon');
  const lost = loseOne(cluster.rig('b').database, 'order');
  cluster.rig('b').metadata.set('replica/uncounted', '1');
  restart();
  cluster.run(20);
  assert.ok(cluster.rig('b').database.has(lost));
});

test.run();
