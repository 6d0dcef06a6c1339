// Nonces from older nodes that do not accept forwarded requests.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromBase64Url } from '../../../lib/bytes.ts';
import type { Json } from '../../../lib/json.ts';
import { callEnded } from '../../../runtime/peer-call.ts';
import { redeemed } from '../../../testing/calls.ts';
import { Client, path, type Reply, read } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import type { Rig } from '../../../testing/rig.ts';

const NAMES = ['a', 'b', 'c'];
const ORDER = { identifiers: [{ type: 'dns', value: 'x.example.com' }] };

function started(
  names: readonly string[] = NAMES,
  ...options: ConstructorParameters<typeof Cluster> extends [unknown, ...infer Rest] ? Rest : never
): Cluster {
  const cluster = new Cluster(names, ...options);
  for (const name of names) cluster.older.add(name);
  cluster.run(2);
  return cluster;
}

function problemOf(reply: Reply): string {
  return String(reply.body['type'] ?? '').replace('urn:ietf:params:acme:error:', '');
}

/** A client of one node, and a nonce from another. */
function traveller(cluster: Cluster): { readonly client: Client; readonly nonce: string } {
  const client = Client.registered(cluster.rig('a'));
  const nonce = client.nonce();
  client.rig = cluster.rig('b');
  return { client, nonce };
}

const SPENT = { verdict: 'spent', upTo: null };

/** An issuer's response for one nonce. */
function answerWith(verdict: Json, page: Json = null): Json {
  return { verdicts: [verdict], page };
}

function spentCount(rig: Rig): number {
  return rig.effects.filter((effect) => effect.kind === 'mark' && /redeemed/.test(effect.name))
    .length;
}

/** A request to `b` whose redemption the test answers itself. */
function parked(cluster: Cluster): {
  readonly id: number;
  readonly b: Rig;
  readonly reply: () => Reply | undefined;
} {
  const { client, nonce } = traveller(cluster);
  const b = cluster.rig('b');
  b.settle = () => {};
  const { id } = client.begin('/acme/new-order', ORDER, { nonce });
  const first = b.outbox.splice(0).find((message) => message.kind === 'call');
  if (first?.method === 'relay') b.submit(callEnded(first, { why: 'not understood', reason: '' }));
  const call = first?.method === 'redeem' ? first : b.outbox.splice(0).at(-1);
  assert.ok(
    call?.kind === 'call' && call.method === 'redeem' && call.peer === 'a',
    'the issuer is asked',
  );
  const reply = (): Reply | undefined => {
    const response = b.response(id);
    return response && read(response);
  };
  return { id, b, reply };
}

test("the response to a redemption does not hide that its sender's own calls fail", () => {
  const cluster = started(['a', 'b']);
  const b = cluster.rig('b');
  const submit = b.submit.bind(b);
  b.submit = (input) =>
    submit(input.kind === 'sync-request' ? { ...input, isReversed: true } : input);
  const { client, nonce } = traveller(cluster);
  cluster.run(2);
  const blocked = () => b.node.context.gossip!.links.blocked('a', b.now.monoMs);
  assert.is(blocked(), 'incoming');
  assert.is(client.post('/acme/new-order', ORDER, { nonce }).status, 201);
  assert.is(blocked(), 'incoming');
});

test('a nonce from an unknown node is rejected, and a fresh one is returned', () => {
  const { client, nonce } = traveller(started());
  client.rig = started(['x', 'y']).rig('x');
  const reply = client.post('/acme/new-order', ORDER, { nonce });
  assert.is(problemOf(reply), 'badNonce');
  assert.match(reply.header('replay-nonce')!, /^[A-Za-z0-9_-]{60}$/);
});

test('when the issuer cannot be reached the nonce is refused, with a fresh one', () => {
  const cluster = started();
  const { client, nonce } = traveller(cluster);
  cluster.split(['a'], ['b', 'c']);
  const reply = client.post('/acme/new-order', ORDER, { nonce });
  assert.is(problemOf(reply), 'badNonce');
  assert.ok(reply.header('replay-nonce'));
});

test('when the issuer never answers the nonce is refused after a while', () => {
  const { b, reply } = parked(started());
  b.advance(4_000);
  assert.is(reply(), undefined);
  b.advance(2_000);
  assert.is(problemOf(reply()!), 'badNonce');
});

test("a hostile issuer's responses never let a request run", () => {
  const page = { base: [], chain: 7, records: 'many' };
  const hostile: readonly Json[] = [
    null,
    'spent',
    [],
    {},
    answerWith({ verdict: 'spent' }),
    answerWith({ verdict: true, upTo: null }),
    answerWith({ verdict: 'Spent', upTo: null }),
    answerWith({ verdict: ['spent'], upTo: null }),
    answerWith({ verdict: 'spent', upTo: ['a'] }),
    answerWith({ verdict: 'spent', upTo: ['a.boot', -1] }),
    answerWith({ verdict: 'spent', upTo: { origin: 'a.boot', seq: 1 } }),
    answerWith({ verdict: '\u0000\n', upTo: null }, page),
    answerWith({ verdict: 'x'.repeat(100_000), upTo: null }),
    { verdicts: [], page: null },
    { verdicts: [SPENT, SPENT], page: null },
    { verdicts: { 0: SPENT, length: 1 }, page: null },
    { verdicts: [SPENT] },
  ];
  for (const answer of hostile) {
    const { b, id, reply } = parked(started(['a', 'b']));
    b.submit(redeemed(id, 'a', answer));
    assert.is(problemOf(reply()!), 'badNonce', JSON.stringify(answer).slice(0, 80));
    assert.ok(reply()!.text.length < 400, 'it does not speak through us');
  }
});

test('an invalid page does not hold up a request whose nonce was spent', () => {
  const cluster = started();
  const { b, id, reply } = parked(cluster);
  b.submit(redeemed(id, 'a', answerWith(SPENT, [])));
  // The account has not replicated yet, so it is fetched from the members.
  assert.is(reply(), undefined);
  cluster.deliver();
  assert.is(reply()?.status, 201);
  const warning = b.logs.find(({ message }) => message === 'rejected invalid data from peer');
  assert.equal(warning?.fields, { peer: 'a' });
});

test('a response is processed once, even if it is duplicated or the client has disconnected', () => {
  const cluster = started();
  const { b, id, reply } = parked(cluster);
  const answer = answerWith({ verdict: 'a reason', upTo: null });
  b.submit(redeemed(id, 'a', answer));
  const first = reply();
  assert.match(first!.text, /a reason/);
  b.submit(redeemed(id, 'a', answerWith(SPENT)));
  assert.equal(reply()?.text, first?.text);
  const gone = parked(cluster);
  b.submit({ kind: 'abandon', request: gone.id });
  b.submit(redeemed(gone.id, 'a', answer));
  assert.is(gone.reply(), undefined);
  assert.is(b.node.gauges.parked, 0);
});

test('RFC 8555 §6.5: a nonce sent to two nodes concurrently is accepted by only one', () => {
  const cluster = started();
  const client = Client.registered(cluster.rig('a'));
  cluster.run(2);
  for (let i = 0; i < 10; i++) {
    const nonce = client.nonce();
    const rigs = ['b', 'c', 'a', 'b'].map((name) => cluster.rig(name));
    const pending = rigs.map((rig) => {
      client.rig = rig;
      rig.settle = () => {};
      return { rig, ...client.begin('/acme/new-order', ORDER, { nonce }) };
    });
    cluster.deliver();
    const replies = pending.map(({ rig, id }) => read(rig.response(id)!));
    assert.is(replies.filter(({ status }) => status === 201).length, 1);
    assert.is(replies.filter((reply) => problemOf(reply) === 'badNonce').length, 3);
  }
});

test('a nonce from before its issuer restarted is rejected', () => {
  const cluster = started();
  const { client, nonce } = traveller(cluster);
  const { database, metadata } = cluster.rig('a');
  cluster.restart('a', { database, metadata });
  const reply = client.post('/acme/new-order', ORDER, { nonce });
  assert.is(problemOf(reply), 'badNonce');
  assert.match(reply.text, /restarted/);
});

test('a nonce is redeemed once however often its request has to be run', () => {
  const cluster = started(['a', 'b'], { limits: { cacheRecords: 16 } });
  const client = Client.registered(cluster.rig('a'));
  const order = client.order(['cold.example.com']).body;
  const nonce = client.nonce();
  client.rig = cluster.rig('b');
  const [, target = ''] = /https:\/\/ca\.test(.*)/.exec(order['authorizations'][0]) ?? [];
  assert.is(client.post(target, undefined, { nonce }).status, 200);
  assert.is(spentCount(cluster.rig('b')), 1);
});

test("the redemption response carries the client's latest writes on that node", () => {
  const cluster = started(['a', 'b']);
  const { client, nonce } = traveller(cluster);
  const before = cluster.messages;
  const reply = client.post('/acme/new-order', ORDER, { nonce });
  assert.is(reply.status, 201);
  assert.is(cluster.messages - before, 3, 'the request, one call and its answer');
});

test('recent writes are served without reading the database', () => {
  const cluster = started(['a', 'b']);
  const { client, nonce } = traveller(cluster);
  const a = cluster.rig('a');
  const before = a.effects.length;
  assert.is(client.post('/acme/new-order', ORDER, { nonce }).status, 201);
  const done = a.effects.slice(before);
  assert.ok(done.some(({ kind }) => kind === 'reply'));
  assert.not.ok(done.some(({ kind }) => kind === 'load'));
});

test('records fetched with a nonce are not sent again', () => {
  const cluster = started();
  const { client, nonce } = traveller(cluster);
  const a = cluster.rig('a');
  client.post('/acme/new-order', ORDER, { nonce });
  client.rig = a;
  const second = client.nonce();
  client.rig = cluster.rig('b');
  client.post('/acme/new-order', ORDER, { nonce: second });
  a.outbox.splice(0);
  a.advance(300);
  const calls = a.outbox.filter((message) => message.kind === 'send-sync');
  assert.equal(
    calls.map(({ peer }) => peer),
    ['c'],
  );
});

test('a request waits for what the issuer had written when one page is not enough', () => {
  const cluster = started(['a', 'b'], {}, { records: 3, bytes: 4_000 });
  const client = Client.registered(cluster.rig('a'));
  for (let i = 0; i < 5; i++) client.certificate([`page${i}.example.com`]);
  const order = client.order(['last.example.com']).body;
  const nonce = client.nonce();
  client.rig = cluster.rig('b');
  const target = path((order['authorizations'] as string[])[0]!);
  const loads = cluster.messages;
  assert.is(client.post(target, { status: 'deactivated' }, { nonce }).status, 200);
  assert.ok(cluster.messages - loads > 4, 'several pages were fetched');
});

test('the nonce in a response identifies the write that the response acknowledges', () => {
  const cluster = started(['a', 'b']);
  const client = Client.registered(cluster.rig('a'));
  const nonce = client.order(['named.example.com']).header('replay-nonce')!;
  const position = fromBase64Url(nonce)!
    .subarray(18, 24)
    .reduce((sum, byte) => sum * 256 + byte, 0);
  assert.is(position, cluster.rig('a').node.gauges.position);
});

test('a node redeems its own nonces without calling a peer', () => {
  const cluster = started();
  const client = Client.registered(cluster.rig('a'));
  const before = cluster.messages;
  client.order(['own.example.com']);
  assert.is(cluster.messages, before);
});

test.run();
