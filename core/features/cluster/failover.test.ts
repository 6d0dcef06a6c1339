// How soon another node continues the work of one that has stopped or crashed.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { NEW_CLUSTER_TTL_SECS } from '../../lease/leases.ts';
import { SHUTDOWN_LIMITS } from '../../shutdown.ts';
import { Client, path } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { encodeCsr, plainIssue, type Rig } from '../../testing/rig.ts';

const mail = {
  from: 'acme@ca.test',
  domains: ['example.com'],
  mailsPerMailboxHour: 5,
  mailsPerAccountHour: 20,
};

/** Two nodes with the lease of a new cluster. The client uses node a. */
function setUp() {
  const ownershipTtlMs = NEW_CLUSTER_TTL_SECS * 1000;
  const cluster = new Cluster(['a', 'b'], { ownershipTtlMs, policy: { mail } });
  const a = cluster.rig('a');
  return { cluster, a, b: cluster.rig('b'), client: Client.registered(a) };
}

/** Starts validations that never end at the client's node. */
function startValidations(client: Client, count: number, domain = 'example.com'): void {
  client.rig.validator = () => undefined;
  const names = Array.from({ length: count }, (_, at) => `h${at}.${domain}`);
  client.prove(client.order(names).body);
}

/** Returns a function that delivers the signature. */
function startSigning(client: Client): () => void {
  const { rig } = client;
  const order = client.order(['signed.example.com']).body;
  client.prove(order);
  rig.issuer = () => undefined;
  const csr = encodeCsr({ names: order['identifiers'], spkiHash: 'leaf' });
  // Otherwise time would pass until the request has its response.
  const { settle } = rig;
  rig.settle = () => {};
  client.begin(path(order['finalize']), { csr });
  rig.settle = settle;
  const { request } = rig.effects.findLast((effect) => effect.kind === 'issue')!;
  const result = plainIssue(request);
  return () => rig.submit({ kind: 'issued', order: request.order, csr, result });
}

function countValid(rig: Rig, kind: string): number {
  return rig.select({ kind, state: 'valid', limit: 500 }).length;
}

function command(rig: Rig, kind: 'leave' | 'take-duty') {
  return JSON.parse(String(rig.administer({ kind })?.body));
}

test('a node that stops hands over its orders and validations, however many there are', () => {
  const { cluster, a, b, client } = setUp();
  startSigning(client);
  const orders = Math.ceil(SHUTDOWN_LIMITS.leftAtOnce / 90);
  for (let at = 0; at < orders; at++) startValidations(client, 90, `d${at}.example.com`);
  assert.equal(command(a, 'leave'), { left: orders * 90 + 1 });
  cluster.stop('a');
  cluster.run(1);
  assert.is(countValid(b, 'authorization'), orders * 90 + 1);
  assert.is(countValid(b, 'order'), 1);
});

test('a node that stops keeps an email challenge, whose email may be on its way', () => {
  const { cluster, a, b, client } = setUp();
  a.validator = () => undefined;
  client.order([], { identifiers: [{ type: 'email', value: 'a@example.com' }] });
  assert.equal(command(a, 'leave'), { left: 0 });
  cluster.run(5);
  assert.equal([a.probes.length, b.probes.length], [1, 0]);
});

test('a node that is stopping takes over no validation and no job', () => {
  const { cluster, a, b, client } = setUp();
  startValidations(client, 1);
  command(a, 'take-duty');
  command(b, 'leave');
  command(a, 'leave');
  cluster.run(5);
  for (const rig of [a, b]) {
    command(rig, 'take-duty');
    assert.equal(rig.node.context.leases!.own, []);
  }
  assert.is(b.probes.length, 0);
});

test('a node that is stopping signs its order if no peer can', () => {
  const { cluster, a, b, client } = setUp();
  b.issuer = () => undefined;
  startSigning(client);
  a.issuer = plainIssue;
  command(a, 'leave');
  cluster.run(1);
  const { request } = b.effects.findLast((effect) => effect.kind === 'issue')!;
  b.submit({ kind: 'unsigned', order: request.order });
  cluster.run(1);
  assert.is(countValid(a, 'order'), 1);
});

test('after a crash, a new cluster takes over validations and orders within 50 seconds', () => {
  const { cluster, b, client } = setUp();
  startSigning(client);
  startValidations(client, 8);
  cluster.run(1);
  cluster.stop('a');
  cluster.run(44);
  assert.equal([countValid(b, 'authorization'), countValid(b, 'order')], [1, 0]);
  cluster.run(4);
  assert.equal([countValid(b, 'authorization'), countValid(b, 'order')], [9, 1]);
});

test('its lease outlasts a CAA lookup of 30 seconds and a signature of 10', () => {
  const { cluster, a, client } = setUp();
  const sign = startSigning(client);
  cluster.run(40);
  assert.is(countValid(a, 'order'), 0);
  sign();
  assert.is(countValid(a, 'order'), 1);
});

test('an order that waits in the queue of an HSM for longer than a lease gets one certificate', () => {
  const { cluster, a, client } = setUp();
  const sign = startSigning(client);
  cluster.run(46);
  sign();
  cluster.run(4);
  assert.equal([countValid(a, 'order'), countValid(a, 'certificate')], [1, 1]);
});

test('an order survives a crash right after the response to new-order or to its challenge', () => {
  for (const hasStarted of [false, true]) {
    const ownershipTtlMs = 5000;
    const cluster = new Cluster(['a', 'b'], { ownershipTtlMs, durability: 'replicated' });
    const client = Client.registered(cluster.rig('a'));
    client.rig.validator = () => undefined;
    const order = client.order(['example.com']).body;
    if (hasStarted) client.prove(order);
    cluster.stop('a');
    cluster.run(7);
    client.rig = cluster.rig('b');
    if (!hasStarted) client.prove(order);
    assert.is(client.finalize(order).body['status'], 'valid');
  }
});

test.run();
