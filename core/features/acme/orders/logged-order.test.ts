import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64 } from '../../../lib/bytes.ts';
import { path } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { PRIMITIVES, Rig } from '../../../testing/rig.ts';
import { LOG_LIMITS } from '../../issuance-log/limits.ts';
import { logOf } from '../../issuance-log/replica.ts';
import { batchesFrom, entriesOfTile, serialAt } from '../../issuance-log/rows.ts';
import type { Transaction } from '../app.ts';
import { issuer, ordered, policy } from '../testing/logged-order.ts';
import { takeProvenOrders } from './logged-order.ts';

function entriesOf(rig: Rig): readonly string[] {
  const logged = entriesOfTile('log', 0, rig.select(batchesFrom('log', 0, 256)));
  return logged.map(({ serial }) => serial).filter((serial) => serial !== '');
}

test('an order gets its certificate as soon as its entry is in the log', () => {
  const rig = new Rig({ node: 'a', policy, issuer });
  const { client, url } = ordered(rig, 'a.test');
  rig.advance(LOG_LIMITS.logSignPauseMs);
  rig.advance(LOG_LIMITS.logSignPauseMs);
  const order = client.post(url, undefined).body;
  assert.is(order['status'], 'valid');
  const serial = serialAt(1);
  assert.ok(String(order['certificate']).includes(`/acme/cert/${serial}`));
  const { text } = client.post(path(order['certificate']), undefined);
  assert.is(text.match(/BEGIN CERTIFICATE/g)?.length, 1, 'the leaf alone');
  rig.advance(3_600_000);
  assert.is(entriesOf(rig).length, 1, 'the certificate is no entry of its own');
});

test('a new log does not reuse a serial number that an earlier log assigned', () => {
  const before = new Rig({ node: 'a', policy, issuer });
  const former = ordered(before, 'a.test');
  for (let step = 0; step < 4; step++) before.advance(LOG_LIMITS.logSignPauseMs);
  const url = path(former.client.post(former.url, undefined).body['certificate']);
  const { text } = former.client.post(url, undefined);
  const { database, metadata } = before;
  const one = before.record('certificate', serialAt(1));
  for (let index = 2; index < 300; index++) {
    database.set(`certificate/${serialAt(index)}`, { ...one, id: serialAt(index) });
  }
  const log = { ...policy.log, id: 'next' };
  const rig = new Rig({ node: 'a', policy: { ...policy, log }, issuer, database, metadata });
  const { client, url: next } = ordered(rig, 'b.test');
  for (let step = 0; step < 4; step++) rig.advance(LOG_LIMITS.logSignPauseMs);
  const order = client.post(next, undefined).body;
  assert.is(order['status'], 'valid');
  assert.is.not(path(order['certificate']), url);
  former.client.rig = rig;
  assert.is(former.client.post(url, undefined).text, text, 'the former certificate is there');
});

test('without a log, an order waits until there is one or the order expires', () => {
  const { log, ...rest } = policy;
  const rig = new Rig({ node: 'a', policy: rest, issuer });
  const { client, url, status } = ordered(rig, 'a.test');
  assert.is(status, 'processing');
  const late = { database: new Map(rig.database), metadata: new Map(rig.metadata) };
  rig.configure({ log });
  for (let step = 0; step < 4; step++) rig.advance(LOG_LIMITS.logSignPauseMs);
  assert.is(client.post(url, undefined).body['status'], 'valid');

  const [order] = rig.select({ kind: 'order', limit: 1 });
  const register = order!.fields['made'] as { value: { expiresMs: number } };
  const expired = { ...register, value: { ...register.value, expiresMs: 1 } };
  const before = late.database.get(`order/${order!.id}`)!;
  late.database.set(`order/${order!.id}`, {
    ...before,
    fields: { ...before.fields, made: expired },
  });
  const next = new Rig({ node: 'a', policy: rest, issuer, ...late });
  next.advance(1000);
  const { status: last, error } = next.record('order', order!.id).fields;
  assert.is(last, 'invalid');
  assert.match(JSON.stringify(error), /the issuance log is disabled/);
});

test("another node's order completes while the log is being enabled node by node", () => {
  const { log: _, ...rest } = policy;
  const cluster = new Cluster(['a', 'b', 'c'], { policy: rest, issuer });
  cluster.run(6);
  // The others get the orders, but the log is not enabled on them.
  const { database, metadata } = cluster.rig('a');
  cluster.restart('a', { database, metadata, policy });
  cluster.run(6);
  for (const name of ['b', 'c']) {
    const { client, url } = ordered(cluster.rig(name), `${name}.test`, (ms) => cluster.pass(ms));
    cluster.run(6);
    assert.is(client.post(url, undefined).body['status'], 'valid', name);
  }
});

test('another node completes a waiting order within seconds when its node stops', () => {
  const cluster = new Cluster(['a', 'b', 'c'], { policy, issuer });
  cluster.run(6);
  const rig = cluster.rig('a');
  // The order gets no further than its log entry.
  rig.issuer = (request) => (request.proof === undefined ? issuer(request) : undefined);
  const { url, status } = ordered(rig, 'a.test', (ms) => cluster.pass(ms));
  assert.is(status, 'processing');
  assert.is(rig.administer({ kind: 'leave' })?.status, 200);
  cluster.stop('a');
  cluster.run(10);
  const id = url.split('/').at(-1)!;
  for (const other of cluster.rigs.values())
    assert.is(other.record('order', id).fields['status'], 'valid');
});

test('a node that crashes between logging and signing resumes with the same entry', () => {
  const rig = new Rig({
    node: 'a',
    policy,
    issuer: (request) => {
      // The process dies before the certificate is issued.
      return request.proof === undefined ? issuer(request) : undefined;
    },
  });
  const { client, url, status } = ordered(rig, 'a.test');
  rig.advance(LOG_LIMITS.logSignPauseMs);
  rig.advance(LOG_LIMITS.logSignPauseMs);
  assert.is(status, 'processing');
  const before = entriesOf(rig);
  assert.is(before.length, 1);
  const { database, metadata } = rig;
  const next = new Rig({ node: 'a', policy, issuer, database, metadata });
  next.advance(LOG_LIMITS.logSignPauseMs);
  next.advance(LOG_LIMITS.logSignPauseMs);
  client.rig = next;
  assert.is(client.post(url, undefined).body['status'], 'valid');
  assert.equal(entriesOf(next), before);
});

test('when the log resumes after a long pause, certificates are issued in batches', () => {
  const node = new Rig({ node: 'a', policy }).node.context;
  const { log } = logOf(node)!;
  const size = 1024;
  for (let index = 0; index < size; index++) log.awaitOrder(`order:${index}:1`, index, 0);
  const hashes = toBase64(new Uint8Array(256 * 32));
  const csr = { at: '1', value: { spkiHash: 'key', keyType: 'ec:P-256' } };
  const order = { status: 'processing', made: { at: '1', value: { account: 'a' } }, csr };
  const get = (kind: string, id: string): object => {
    return { kind, id, fields: kind === 'order' ? order : { hashes } };
  };
  const tx = { node, need: () => {}, mark: () => {}, get, primitives: PRIMITIVES };
  const subtrees = [{ start: 0, end: size, hash: new Uint8Array(32) }];
  const signed = { note: '', signatures: [''] };
  const portion = (): number => {
    const tree = { log: 'log', size, hash: new Uint8Array(32), subtrees };
    let count = 0;
    takeProvenOrders(tx as unknown as Transaction, tree, signed, (orders) => {
      count = orders.length;
    });
    return count;
  };
  assert.equal([1, 2, 3, 4, 5].map(portion), [256, 256, 256, 256, 0]);
});

test('an order that is denied after a restart does not hold up others in the same batch of proofs', () => {
  const rig = new Rig({
    node: 'a',
    policy,
    issuer: (request) => (request.proof ? undefined : issuer(request)),
  });
  ordered(rig, 'a.test');
  ordered(rig, 'b.test');
  for (let i = 0; i < 3; i++) rig.advance(LOG_LIMITS.logSignPauseMs);
  const next = new Rig({
    node: 'a',
    policy,
    issuer,
    database: rig.database,
    metadata: rig.metadata,
  });
  const rules = { excluded: { dns: ['a.test'] }, bindings: new Map(), accounts: new Map() };
  next.configure({ rules });
  for (let i = 0; i < 6; i++) next.advance(10_000);
  const statuses = next.select({ kind: 'order', limit: 9 }).map(({ fields }) => fields['status']);
  assert.equal(statuses.sort(), ['invalid', 'valid']);
});

test('an order can be on any node, whichever node writes the log', () => {
  const cluster = new Cluster(['a', 'b', 'c'], { policy, issuer });
  cluster.run(6);
  for (const name of ['a', 'b', 'c']) {
    const { client, url } = ordered(cluster.rig(name), `${name}.test`, (ms) => cluster.pass(ms));
    cluster.run(6);
    assert.is(client.post(url, undefined).body['status'], 'valid', name);
  }
  for (const rig of cluster.rigs.values()) assert.is(entriesOf(rig).length, 3);
});

test('an order stays processing while the log is paused, and then completes', () => {
  const cluster = new Cluster(['a', 'b', 'c'], { policy, issuer });
  cluster.run(6);
  ordered(cluster.rig('a'), 'first.test', (ms) => cluster.pass(ms));
  cluster.run(6);
  cluster.split(['a'], ['b'], ['c']);
  const { client, url, status } = ordered(cluster.rig('b'), 'b.test', (ms) => cluster.pass(ms));
  assert.is(status, 'processing');
  cluster.run(6);
  assert.is(client.post(url, undefined).body['status'], 'processing');
  cluster.heal();
  cluster.run(20);
  assert.is(client.post(url, undefined).body['status'], 'valid');
});

test.run();
