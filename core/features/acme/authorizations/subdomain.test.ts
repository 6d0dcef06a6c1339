import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Selection } from '../../../crdt/columns.ts';
import { Client, type JsonBody, path } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';
import { ACME_LIMITS } from '../limits.ts';

const allowing = (rest: object = {}): Client => {
  return Client.registered(new Rig({ policy: { allowsSubdomains: true, ...rest } }));
};

const preauthorize = (client: Client, value: string, extra: JsonBody = {}) => {
  const identifier = { type: 'dns', value, subdomainAuthAllowed: true, ...extra };
  return client.post('/acme/new-authz', { identifier });
};

const below = (client: Client, value: string, ancestorDomain: string) => {
  const identifiers = [{ type: 'dns', value, ancestorDomain }];
  return client.post('/acme/new-order', { identifiers });
};

const look = (client: Client, url: string): JsonBody => client.post(path(url), undefined).body;

test('RFC 9444 §4.2: an account that has validated a domain orders its subdomains without a challenge', () => {
  const client = allowing();
  assert.is(client.get('/acme/directory').body['meta'].subdomainAuthAllowed, true);
  const reply = accepted(preauthorize(client, 'example.org'), 201);
  const url = reply.header('location')!;
  assert.is(reply.body['subdomainAuthAllowed'], true);
  assert.equal(
    reply.body['challenges'].map(({ type }: JsonBody) => type),
    ['dns-01'],
  );
  client.prove({ authorizations: [url] }, 'dns-01');
  const order = accepted(
    client.order(['a.example.org', 'b.c.example.org', 'example.org']),
    201,
  ).body;
  assert.equal([order['status'], order['authorizations']], ['ready', [url]]);
  assert.is(accepted(client.finalize(order)).body['status'], 'valid');
  assert.is(preauthorize(client, 'example.org').header('location'), url);
});

test('an order with 100 deep names looks up only a few ancestor domains, each once', () => {
  /** Counts authorization lookups while the node's index is still loading. */
  const searchesFor = (names: readonly string[]): number => {
    const isIndex = ({ selections }: { selections: readonly Selection[] }): boolean =>
      selections.some(({ kind, name }) => kind === 'authorization' && name === undefined);
    const rig = new Rig({ policy: { allowsSubdomains: true }, holds: isIndex });
    const client = Client.registered(rig);
    rig.effects.length = 0;
    accepted(client.order(names), 201);
    const loads = rig.effects.flatMap((effect) =>
      effect.kind === 'load' ? effect.selections : [],
    );
    return loads.filter(({ kind }) => kind === 'authorization').length;
  };
  const hosts = Array.from({ length: 100 }, (_, index) => `host-${index}`);
  assert.is(searchesFor(hosts.map((host) => `${host}.example.org`)), 102);
  const deep = hosts.map((host) => `${'a.'.repeat(110)}${host}.example.org`);
  const max = hosts.length * (1 + ACME_LIMITS.domainLabels);
  const searches = searchesFor(deep);
  assert.ok(searches > hosts.length && searches <= max, `${searches} searches`);
});

test('RFC 9444 §4.3: one validation of an ancestor domain covers all the names of an order', () => {
  const client = allowing();
  const identifiers = ['a.b.example.org', 'c.example.org', 'other.net'].map((value) => {
    return { type: 'dns', value, ...(value.endsWith('org') && { ancestorDomain: 'Example.org' }) };
  });
  const order = accepted(client.post('/acme/new-order', { identifiers }), 201).body;
  const authorizations = order['authorizations'].map((url: string) => look(client, url));
  assert.equal(
    authorizations.map(({ identifier, subdomainAuthAllowed }: JsonBody) => {
      return [identifier.value, subdomainAuthAllowed];
    }),
    [
      ['example.org', true],
      ['other.net', undefined],
    ],
  );
  client.prove(order, 'dns-01');
  assert.is(accepted(client.finalize(order)).body['status'], 'valid');
});

test('RFC 9444 §4.3: a domain that is not an ancestor of the name is malformed', () => {
  const client = allowing();
  for (const domain of ['a.example.org', 'xample.org', 'net', '*.example.org', '', 'a..b']) {
    if (domain === '') accepted(below(client, 'a.example.org', domain), 201);
    else refused(below(client, 'a.example.org', domain), 'malformed', /not a parent domain/);
  }
});

test('RFC 9444 §4.2, §4.3: when the feature is off, names are authorized one by one', () => {
  for (const client of [
    allowing({ allowsSubdomains: false }),
    allowing({ challengeTypes: ['http-01'] }),
  ]) {
    assert.is('subdomainAuthAllowed' in client.get('/acme/directory').body['meta'], false);
    assert.is('subdomainAuthAllowed' in preauthorize(client, 'example.org').body, false);
    const order = accepted(below(client, 'a.example.org', 'example.org'), 201).body;
    assert.is(look(client, order['authorizations'][0])['identifier'].value, 'a.example.org');
  }
});

test('a subdomain authorization does not cover the wildcard, nor an ordinary one subdomains', () => {
  const client = allowing();
  const plain = client.order(['example.org']).body;
  client.prove(plain, 'dns-01');
  assert.is(client.order(['a.example.org']).body['status'], 'pending');
  const url = preauthorize(client, 'example.org').header('location')!;
  client.prove({ authorizations: [url] }, 'dns-01');
  assert.is(client.order(['a.example.org']).body['status'], 'ready');
  assert.is(client.order(['*.example.org']).body['status'], 'pending');
  assert.is(client.order(['aexample.org']).body['status'], 'pending');
  assert.is(Client.registered(client.rig).order(['a.example.org']).body['status'], 'pending');
});

test('a subdomain authorization is found in the database, but not once the feature is off', () => {
  const client = allowing();
  const url = preauthorize(client, 'example.org').header('location')!;
  client.prove({ authorizations: [url] }, 'dns-01');
  const { database, metadata } = client.rig;
  client.rig = new Rig({ database, metadata, policy: { allowsSubdomains: true } });
  assert.is(client.order(['a.example.org']).body['status'], 'ready');
  client.rig = new Rig({ database, metadata, policy: POLICY });
  assert.is(client.order(['a.example.org']).body['status'], 'pending');
});

test("RFC 8659 §4: a name's own CAA records are checked, whatever its parent domain has", () => {
  const cas = [{ ...POLICY.cas[0], caaIdentities: ['ca.test'] }] as const;
  const client = allowing({ cas });
  const url = preauthorize(client, 'example.org').header('location')!;
  client.prove({ authorizations: [url] }, 'dns-01');
  const order = client.order(['a.example.org']).body;
  client.finalize(order);
  const validations = client.rig.effects.flatMap((effect) =>
    effect.kind === 'issue' ? effect.caa : [],
  );
  assert.equal(
    validations.map(({ identifier, type }) => [identifier.value, type]),
    [['a.example.org', 'dns-01']],
  );
});

test.run();
