import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ACME_LIMITS } from './features/acme/limits.ts';
import { LIMITS } from './lib/limits.ts';
import { Client, path, type Reply, read, unlearned } from './testing/client.ts';
import { accepted, refused } from './testing/expect.ts';
import { Rig } from './testing/rig.ts';

/** A rig whose wait queue is full of requests for an authorization that is being validated. */
function fullRig(): { rig: Rig; client: Client; target: string } {
  const rig = new Rig();
  const client = Client.registered(rig);
  rig.validator = () => undefined;
  const order = client.order(['a.example.com']).body;
  client.prove(order);
  const target = path(order['authorizations'][0]);
  rig.lister = () => undefined;
  const web = { method: 'GET', target: '/ca/crl', contentType: '', body: '' };
  for (let i = 0; i < LIMITS.parkedInputs; i++) rig.request(web);
  return { rig, client, target };
}

test('when the queue is full, a request gets 503 with Retry-After and a nonce', () => {
  const { rig, client, target } = fullRig();
  assert.is(rig.node.gauges.parked, LIMITS.parkedInputs);
  const reply: Reply = refused(client.post(target, undefined), 'serverInternal', /too busy/, 503);
  assert.is(reply.header('retry-after'), String(ACME_LIMITS.retryAfterSecs));
  const nonce = reply.header('replay-nonce')!;
  assert.match(nonce, /./);
  accepted(client.post(path(client.kid), undefined, { nonce }));
});

test('when the queue is full, requests that need not wait are still served', () => {
  const { client } = fullRig();
  accepted(client.get('/acme/directory'));
  accepted(client.order(['b.example.com']), 201);
});

test('when the queue is full, a request that needs an uncached record is rejected', () => {
  const { rig, client } = fullRig();
  const target = '/acme/order/never-seen';
  refused(client.post(target, undefined), 'serverInternal', /too busy/, 503);
  rig.advance(ACME_LIMITS.finalizeWaitMs);
  refused(client.post(target, undefined), 'malformed', /order not found/, 404);
});

test('when the queue is full, a request for a public resource is rejected without a nonce', () => {
  const { client } = fullRig();
  const reply = refused(client.get('/ca/crl'), 'serverInternal', /too busy/, 503);
  assert.is(reply.header('replay-nonce'), undefined);
});

test('a client that disconnects during a load gets no response and leaves no state behind', () => {
  const rig = unlearned();
  const client = new Client(rig);
  rig.holds = () => true;
  const overrides = { header: { jwk: client.jwk } };
  const { id } = client.begin('/acme/new-account', {}, overrides);
  rig.submit({ kind: 'abandon', request: id });
  rig.releaseLoads();
  assert.is(rig.response(id), undefined);
  assert.is(rig.select({ kind: 'account', limit: 9 }).length, 1);
  assert.is(rig.node.gauges.parked, 0);
});

test('a client that disconnects while waiting gets no response', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  rig.validator = () => undefined;
  const order = client.order(['a.example.com']).body;
  client.prove(order);
  const { id } = client.begin(path(order['authorizations'][0]), undefined);
  assert.is(rig.node.gauges.parked, 1);
  rig.submit({ kind: 'abandon', request: id });
  rig.submit({ kind: 'abandon', request: 12_345 });
  rig.advance(ACME_LIMITS.longPollMs);
  assert.is(rig.response(id), undefined);
  assert.is(rig.node.gauges.parked, 0);
});

test('all requests waiting on a record are answered when it changes', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  rig.validator = () => undefined;
  const order = client.order(['a.example.com']).body;
  client.prove(order);
  const target = path(order['authorizations'][0]);
  const ids = Array.from({ length: 5 }, () => client.begin(target, undefined).id);
  const { authorization, request } = rig.probes[0]!;
  rig.submit({ kind: 'validated', authorization, attempt: request, result: { ok: true } });
  for (const id of ids) assert.is(read(rig.response(id)!).body['status'], 'valid');
});

test('an unrequested or duplicate load result fails an assertion', () => {
  const rig = new Rig();
  const loaded = { records: [], selections: [], ranges: [] };
  assert.throws(() => rig.submit({ kind: 'loaded', load: 999, loaded }), /pending load/);
});

test.run();
