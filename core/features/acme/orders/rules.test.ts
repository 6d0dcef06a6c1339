import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, path, type Reply } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { Rig } from '../../../testing/rig.ts';
import type { OrderRules } from '../contract/rules.ts';
import { orderRules } from '../testing/rules.ts';

const HOUR_MS = 3_600_000;

function rules(rest: Partial<OrderRules>): { readonly policy: { readonly rules: OrderRules } } {
  return { policy: { rules: orderRules(rest) } };
}

test('an account without its own rules follows the global ones', () => {
  const permitted = { dns: ['example.com'], ip: ['10.0.0.0/8'] };
  const client = Client.registered(
    new Rig(rules({ permitted, excluded: { dns: ['x.example.com'] } })),
  );
  accepted(client.order(['example.com', '*.a.example.com']), 201);
  const refusal = /does not allow this account to order "b.org": permitted names are "example.com"/;
  refused(client.order(['b.org']), 'rejectedIdentifier', refusal);
  refused(client.order(['a.x.example.com']), 'rejectedIdentifier', /"x.example.com" is excluded/);
  const identifiers = [{ type: 'ip', value: '192.0.2.1' }];
  refused(
    client.post('/acme/new-order', { identifiers }),
    'rejectedIdentifier',
    /permitted names are "10\.0/,
  );
  const identifier = { type: 'dns', value: 'b.org' };
  refused(client.post('/acme/new-authz', { identifier }), 'rejectedIdentifier', refusal, 403);
});

test('the most specific rules decide what is allowed, and a denial at any level wins', () => {
  const secret = new Uint8Array(32).fill(1);
  const bindings = new Map([
    [
      'fleet',
      { permitted: { dns: ['fleet.example'], ip: [] }, excluded: { dns: ['b.fleet.example'] } },
    ],
  ]);
  const { policy } = rules({
    permitted: { dns: ['example.com'], ip: [] },
    excluded: { dns: ['a.fleet.example'] },
    bindings,
  });
  const rig = new Rig({ policy: { ...policy, eabKeys: new Map([['fleet', secret]]) } });
  const client = new Client(rig);
  accepted(client.register({ externalAccountBinding: client.binding('fleet', secret) }), 201);
  accepted(client.order(['c.fleet.example']), 201);
  for (const name of ['a.fleet.example', 'b.fleet.example', 'example.com']) {
    refused(client.order([name]), 'rejectedIdentifier', /does not allow this account to order/);
  }
  accepted(Client.registered(rig).order(['example.com']), 201);
});

test('RFC 8555 §6.6: a rate-limited account is told when it can order again', () => {
  const client = Client.registered(new Rig(rules({ ordersPerHour: 3 })));
  for (const name of ['a', 'b', 'c']) accepted(client.order([`${name}.example.com`]), 201);
  const reply = refused(
    client.order(['d.example.com']),
    'rateLimited',
    /has reached its rate limit of 3 orders per/,
  );
  const secs = Number(reply.header('retry-after'));
  assert.ok(secs > 3300 && secs <= 3900, String(secs));
  accepted(Client.registered(client.rig).order(['d.example.com']), 201);
  client.rig.advance(secs * 1000);
  accepted(client.order(['d.example.com']), 201);
});

test('rejected orders and order reads do not count against the limit', () => {
  const client = Client.registered(new Rig(rules({ ordersPerHour: 2 })));
  const order = accepted(client.order(['a.example.com']), 201);
  for (let i = 0; i < 5; i++) {
    refused(client.order(['']), 'rejectedIdentifier', /empty/);
    accepted(client.post(path(order.header('location')!), undefined));
  }
  client.prove(order.body);
  accepted(client.finalize(order.body));
  accepted(client.order(['a.example.com']), 201);
  refused(client.order(['a.example.com']), 'rateLimited', /2 orders/);
});

test("unproven orders use up a name's limit for their own account only", () => {
  const other = Client.registered(new Rig(rules({ nameOrdersPerHour: 2 })));
  for (let i = 0; i < 2; i++) accepted(other.order(['a.example.com']), 201);
  refused(other.order(['a.example.com']), 'rateLimited', /"a.example.com"/);
  accepted(Client.registered(other.rig).order(['a.example.com']), 201);
});

test('the certificates for a name count together, whichever accounts ordered them', () => {
  const rig = new Rig(rules({ nameOrdersPerHour: 2 }));
  for (let i = 0; i < 2; i++) Client.registered(rig).certificate(['a.example.com']);
  const late = Client.registered(rig);
  refused(
    late.order(['b.example.com', 'a.example.com']),
    'rateLimited',
    /"a.example.com" has reached its rate limit of 2/,
  );
  accepted(late.order(['b.example.com']), 201);
  const identifier = { type: 'dns', value: 'a.example.com' };
  refused(late.post('/acme/new-authz', { identifier }), 'rateLimited', /"a.example.com"/);
});

test('RFC 8555 §7.4.1: pre-authorizations count too, but leave quota for their orders', () => {
  const rig = new Rig(rules({ ordersPerHour: 2, nameOrdersPerHour: 3, clientOrdersPerHour: 5 }));
  const real = rig.request.bind(rig);
  rig.request = (web, ...rest) => real({ ...web, client: '10.0.0.1' }, ...rest);
  const authorize = (client: Client, name: string) => {
    return client.post('/acme/new-authz', { identifier: { type: 'dns', value: name } });
  };
  const [one, two, three] = [1, 2, 3].map(() => Client.registered(rig)) as [Client, Client, Client];
  for (let i = 0; i < 2; i++) accepted(authorize(one, 'a.example.com'), 201);
  refused(
    authorize(one, 'b.example.com'),
    'rateLimited',
    /account has reached its rate limit of 2 authorizations/,
  );
  accepted(authorize(two, 'a.example.com'), 201);
  accepted(authorize(two, 'a.example.com'), 201);
  accepted(authorize(three, 'b.example.com'), 201);
  refused(
    authorize(three, 'c.example.com'),
    'rateLimited',
    /^10\.0\.0\.1 has reached its rate limit of 5 auth/,
  );
  for (let i = 0; i < 2; i++) accepted(one.order(['a.example.com']), 201);
});

test('orders and accounts of one client count together, whichever accounts it uses', () => {
  const rig = new Rig(rules({ clientOrdersPerHour: 2, clientAccountsPerHour: 3 }));
  const real = rig.request.bind(rig);
  let client = '10.0.0.1';
  rig.request = (web, ...rest) => real({ ...web, client }, ...rest);
  for (let i = 0; i < 2; i++) accepted(Client.registered(rig).order(['a.example.com']), 201);
  const third = Client.registered(rig);
  refused(
    third.order(['b.example.com']),
    'rateLimited',
    /^10\.0\.0\.1 has reached its rate limit of 2 orders/,
  );
  const another = new Client(rig);
  refused(
    another.register(),
    'rateLimited',
    /^10\.0\.0\.1 has reached its rate limit of 3 new accounts/,
  );
  accepted(third.register(), 200);
  client = '10.0.0.2';
  accepted(another.register(), 201);
  accepted(third.order(['b.example.com']), 201);
});

test('orders on one node count on the others as soon as they replicate', () => {
  const cluster = new Cluster(['a', 'b', 'c'], rules({ ordersPerHour: 4 }));
  const client = Client.registered(cluster.rig('a'));
  cluster.run(3);
  const on = (node: string) => {
    client.rig = cluster.rig(node);
    return client.order(['a.example.com']);
  };
  for (const node of ['a', 'b', 'c', 'a']) {
    accepted(on(node), 201);
    cluster.run(2);
  }
  for (const node of ['a', 'b', 'c']) refused(on(node), 'rateLimited', /4 orders/);
  for (const rig of cluster.rigs.values()) rig.advance(HOUR_MS + 300_000);
  accepted(on('b'), 201);
});

test('orders updated on other nodes count once, however small the cache is', () => {
  const limit = 12;
  const limits = { cacheRecords: 4 };
  const cluster = new Cluster(['a', 'b'], { ...rules({ ordersPerHour: limit }), limits });
  const client = Client.registered(cluster.rig('a'));
  const orders = Array.from({ length: limit - 1 }, (_, at) => client.order([`${at}.example.com`]));
  cluster.run(2);
  cluster.split(['a'], ['b']);
  for (const { body } of orders) {
    client.prove(body);
    accepted(client.finalize(body));
  }
  cluster.heal();
  cluster.run(4);
  client.rig = cluster.rig('b');
  accepted(client.order(['last.example.com']), 201);
  refused(client.order(['last.example.com']), 'rateLimited', /12 orders/);
});

test('where accounts are limited, an account gets 100 key changes and then one a day', () => {
  const rig = new Rig(rules({ clientAccountsPerHour: 1 }));
  let client = Client.registered(rig);
  const change = (): Reply => {
    const next = new Client(rig);
    next.kid = client.kid;
    const reply = client.post('/acme/key-change', client.keyChange(next));
    if (reply.status === 200) client = next;
    return reply;
  };
  for (let i = 0; i < 100; i++) accepted(change());
  refused(change(), 'rateLimited', /changed its key 100 times/, 429);
  rig.advance(24 * HOUR_MS);
  accepted(change());
  refused(change(), 'rateLimited', /changed its key 101 times/, 429);
});

test.run();
