// New orders wait when replication cannot keep up.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { OrderRules } from '../features/acme/contract/rules.ts';
import type { Durability } from '../gossip/contract.ts';
import { LIMITS } from '../lib/limits.ts';
import { Client, derOf, path, type RequestOverrides, read } from '../testing/client.ts';
import { Cluster } from '../testing/cluster.ts';
import { encodeCsr, type Rig } from '../testing/rig.ts';
import { throttleOf } from './throttle.ts';
import { freshMemory } from './transaction.ts';

const SMALL_DELTA = { records: 20, bytes: 100_000 };
let hosts = 0;

/** Once it has started, only the test advances the clocks. */
function started(durability: Durability = 'replicated', names = ['a', 'b', 'c']) {
  const cluster = new Cluster(names, { durability }, SMALL_DELTA);
  const a = cluster.rig('a');
  const client = Client.registered(a);
  const busy = Client.registered(a);
  const quiet = Client.registered(a);
  const { pem } = client.certificate(['x.example.com']);
  cluster.run(2);
  for (const rig of cluster.rigs.values()) rig.settle = () => {};
  a.effects.length = 0;
  return { cluster, a, client, busy, quiet, pem };
}

function order(client: Client, count: number, overrides?: RequestOverrides): number[] {
  return Array.from({ length: count }, () => {
    const identifiers = [{ type: 'dns', value: `host-${hosts++}.example.com` }];
    return client.begin('/acme/new-order', { identifiers }, overrides).id;
  });
}

/** Validates and finalizes the order that a request created. */
function finalize(client: Client, request: number): number {
  const { body } = read(responseTo(client.rig, request)!);
  client.begin(`${path(body['authorizations'][0]).replace('authz', 'chall')}/http-01`, {});
  const csr = encodeCsr({ names: body['identifiers'], spkiHash: 'leaf-key' });
  return client.begin(path(body['finalize']), { csr }).id;
}

function revoke(client: Client, pem: string): number {
  return client.begin('/acme/revoke-cert', { certificate: derOf(pem) }).id;
}

/** The response, even if it is still held until a peer confirms it. */
function responseTo({ effects }: Rig, request: number) {
  const found = effects.findLast((one) => one.kind === 'respond' && one.request === request);
  return found?.kind === 'respond' ? found.response : undefined;
}

function statuses(rig: Rig, requests: readonly number[]) {
  return requests.map((request) => responseTo(rig, request)?.status);
}

function testWithLimits(name: string, limits: object, run: () => void): void {
  test(name, () => {
    const before = { ...LIMITS };
    Object.assign(LIMITS, limits);
    try {
      run();
    } finally {
      Object.assign(LIMITS, before);
    }
  });
}

/** Issues 200 certificates over slow links, and counts those that a peer confirmed. */
function massRenewal(): number {
  const { cluster, a, client } = started();
  const waiting = new Set(order(client, 200));
  const finalized: number[] = [];
  for (let hop = 0; hop < 400; hop++) {
    for (const request of waiting) {
      if (a.response(request) === undefined) continue;
      waiting.delete(request);
      finalized.push(finalize(client, request));
    }
    cluster.hop(25);
  }
  assert.equal(statuses(a, finalized), Array(200).fill(200));
  return a.effects.filter((one) => {
    return (
      one.kind === 'release' && one.outcome === 'replicated' && finalized.includes(one.request)
    );
  }).length;
}

testWithLimits('unthrottled, a mass renewal outruns replication', { throttleBurst: 200 }, () => {
  assert.ok(massRenewal() < 150);
});

test('a peer confirms every certificate of a mass renewal', () => {
  assert.is(massRenewal(), 200);
});

testWithLimits('a full queue refuses only new orders', { throttleQueue: 2 }, () => {
  const { cluster, a, client, pem } = started();
  const [admitted] = order(client, LIMITS.throttleBurst);
  const late = order(client, 3);
  assert.equal(statuses(a, late), [undefined, undefined, 503]);
  const refusal = read(a.response(late[2]!)!);
  assert.ok(refusal.header('retry-after') && refusal.header('replay-nonce'));
  const others = [finalize(client, admitted!), revoke(client, pem)];
  cluster.pass(LIMITS.throttleLagMs);
  assert.equal(statuses(a, [...others, ...late]), [200, 200, 201, 201, 503]);
});

testWithLimits('a refused order keeps no place in the queue', { parkedInputs: 1 }, () => {
  const { a, client } = started();
  emptyBucket(a);
  assert.equal(statuses(a, order(client, 2)), [undefined, 503]);
  a.advance(2 * LIMITS.throttleRefillMs);
  assert.equal(statuses(a, order(client, 1)), [201]);
});

testWithLimits('while peers hang, orders start slowly and in turn', { throttleWaitMs: 700 }, () => {
  const { cluster, a, client, pem } = started();
  cluster.drops = () => true;
  revoke(client, pem);
  cluster.pass(LIMITS.acknowledgeMs);
  assert.ok(statuses(a, order(client, LIMITS.throttleBurst)).every((status) => status === 201));
  const queued = order(client, 5);
  a.submit({ kind: 'abandon', request: queued[0]! });
  cluster.pass(LIMITS.throttleSlowRefillMs + 10);
  assert.equal(statuses(a, queued), [undefined, 201, undefined, undefined, undefined]);
  cluster.pass(LIMITS.throttleWaitMs);
  assert.equal(statuses(a, queued), [undefined, 201, 201, 201, 503]);
});

/** Two accounts on a node whose bucket is empty. */
function contended(limits: Partial<OrderRules> = {}) {
  const { cluster, a, busy, quiet } = started();
  const rules = { excluded: {}, bindings: new Map(), accounts: new Map(), ...limits };
  a.submit({ kind: 'configure', policy: { ...a.node.context.policy, rules } });
  emptyBucket(a);
  return { cluster, a, busy, quiet };
}

function emptyBucket({ node: { context } }: Rig): void {
  for (let i = 0; i < LIMITS.throttleBurst; i++)
    throttleOf(context).tryAdmit(freshMemory(context.now));
}

test('an order that will be refused does not queue', () => {
  const { cluster, a, busy, quiet } = contended({
    ordersPerHour: 1,
    excluded: { dns: ['example.org'] },
  });
  order(busy, 1);
  cluster.pass(LIMITS.throttleLagMs);
  emptyBucket(a);
  const identifier = { type: 'dns', value: 'example.org' };
  const requests = [
    ...order(busy, 1),
    quiet.begin('/acme/new-order', { identifiers: [] }).id,
    quiet.begin('/acme/new-order', { identifiers: [identifier] }).id,
    quiet.begin('/acme/new-authz', { identifier }).id,
    ...order(quiet, 1),
  ];
  assert.equal(statuses(a, requests), [429, 400, 400, 403, undefined]);
});

const IDENTIFIER = { type: 'dns', value: 'same.example.com' };
for (const [route, payload] of Object.entries({
  'new-order': { identifiers: [IDENTIFIER] },
  'new-authz': { identifier: IDENTIFIER },
})) {
  for (const limit of ['ordersPerHour', 'nameOrdersPerHour']) {
    test(`a ${route} request counts against ${limit} for as long as it is queued`, () => {
      const { cluster, a, busy } = contended({ [limit]: 2 });
      const send = () => busy.begin(`/acme/${route}`, payload).id;
      const requests = [send(), send(), send()];
      assert.equal(statuses(a, requests), [undefined, undefined, 429]);
      const retrySecs = Number(read(a.response(requests[2]!)!).header('retry-after'));
      assert.is(retrySecs * 1000, LIMITS.throttleWaitMs);
      a.submit({ kind: 'abandon', request: requests[0]! });
      requests.push(send());
      cluster.pass(LIMITS.throttleLagMs);
      assert.equal(statuses(a, [...requests, send()]), [undefined, 201, 429, 201, 429]);
    });
  }
}

test('accounts take turns in the queue', () => {
  const { cluster, a, busy, quiet } = contended();
  const [b1, b2, b3, b4, q1, q2] = [...order(busy, 4), ...order(quiet, 2)];
  a.effects.length = 0;
  cluster.pass(LIMITS.throttleLagMs);
  const started = a.effects.flatMap((one) => (one.kind === 'respond' ? [one.request] : []));
  assert.equal(started, [b1, q1, b2, q2, b3, b4]);
});

testWithLimits('a full queue drops the orders of its busiest account', { throttleQueue: 4 }, () => {
  const { cluster, a, busy, quiet } = contended();
  const requests = [...order(busy, 5), ...order(quiet, 3)];
  const waits = undefined;
  assert.equal(statuses(a, requests), [waits, waits, 503, 503, 503, waits, waits, 503]);
  cluster.pass(LIMITS.throttleLagMs);
  assert.equal(statuses(a, requests), [201, 201, 503, 503, 503, 201, 201, 503]);
});

test('at light load, hung peers make no order queue', () => {
  const { cluster, a, client } = started();
  cluster.drops = () => true;
  for (let i = 0; i < 2 * LIMITS.throttleBurst; i++) {
    const requests = order(client, 1);
    assert.equal(statuses(a, requests), [201]);
    finalize(client, requests[0]!);
    cluster.hop(LIMITS.throttleSlowRefillMs);
  }
});

test('a node whose peers are down issues at full speed', () => {
  const { cluster, a, client } = started();
  cluster.split(['a'], ['b', 'c']);
  cluster.run(2);
  for (let i = 0; i < 2 * LIMITS.throttleBurst; i++)
    assert.is(a.response(finalize(client, order(client, 1)[0]!))?.status, 200);
});

test('a forwarded order is handed back with its nonce spent, and served after a sync', () => {
  const { cluster, a, client } = started();
  const last = order(client, LIMITS.throttleBurst).at(-1)!;
  const id = read(responseTo(a, last)!).header('location')!.split('/').at(-1);
  const nonce = client.nonce();
  client.rig = cluster.rig('b');
  const requests = order(client, 2, { nonce });
  cluster.deliver();
  assert.equal(statuses(client.rig, requests), [201, 400]);
  assert.is(client.rig.response(requests[0]!)!.from, undefined);
  assert.ok(client.rig.database.get(`order/${id}`));
});

test('local durability and a cluster of one are not throttled', () => {
  for (const { a, client } of [started('local'), started('replicated', ['a'])])
    assert.is(statuses(a, order(client, LIMITS.throttleBurst + 1)).at(-1), 201);
});

test('a node that has stopped serving refuses the orders in its queue', () => {
  const { cluster, a, client } = started();
  const queued = order(client, LIMITS.throttleBurst + 1).slice(-1);
  assert.equal(statuses(a, queued), [undefined]);
  cluster.rig('b').administer({ kind: 'remove', node: 'a' });
  cluster.deliver();
  cluster.pass(LIMITS.throttleLagMs);
  assert.equal(statuses(a, queued), [503]);
});

test.run();
