import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { first } from '../../../crdt/lattice.ts';
import type { Draft } from '../../../crdt/record.ts';
import { Client, path } from '../../../testing/client.ts';
import { accepted } from '../../../testing/expect.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';
import { ReusableAuthorizations } from './reuse.ts';

const HOUR_MS = 3_600_000;

function indexOf(limit: number): ReusableAuthorizations {
  return new ReusableAuthorizations(limit, 65_536);
}

function authorization(id: string, value: string, status = 'valid', expiresMs = 100): Draft {
  const spec = { account: 'me', identifier: { type: 'dns', value }, wildcard: false, expiresMs };
  return { kind: 'authorization', id, fields: { made: first('1-0-a', spec), status } };
}

test('the index may be incomplete until it has been filled', () => {
  const index = indexOf(4);
  assert.ok(index.mayHaveMore('me', 'dns:a', Number.MAX_SAFE_INTEGER));
  index.markLoaded(0);
  assert.not(index.mayHaveMore('me', 'dns:a', 0));
});

test('pending, invalid and expired authorizations are not found', () => {
  const index = indexOf(4);
  index.write(authorization('1', 'a', 'pending'), 0);
  index.write(authorization('2', 'b', 'invalid'), 0);
  index.write(authorization('3', 'c', 'valid', 50), 50);
  for (const name of ['a', 'b', 'c']) assert.is(index.find('me', `dns:${name}`), undefined);
});

test('a result matches both the account and the name', () => {
  const index = indexOf(4);
  index.write(authorization('1', 'a'), 0);
  assert.is(index.find('me', 'dns:a'), '1');
  assert.is(index.find('you', 'dns:a'), undefined);
  assert.is(index.find('me', 'ip:a'), undefined);
  assert.is(index.find('me', 'dns:*.a'), undefined);
});

test('an authorization is no longer found once it stops being valid', () => {
  const index = indexOf(4);
  index.write(authorization('1', 'a'), 0);
  index.write(authorization('1', 'a', 'deactivated'), 0);
  assert.is(index.find('me', 'dns:a'), undefined);
});

test('when one of two valid authorizations is removed, the other is still found', () => {
  const index = indexOf(4);
  index.write(authorization('1', 'a', 'valid', 200), 0);
  index.write(authorization('2', 'a', 'valid', 100), 0);
  assert.is(index.find('me', 'dns:a'), '1', 'the one that lasts longer');
  index.write(authorization('1', 'a', 'deactivated', 200), 0);
  assert.is(index.find('me', 'dns:a'), '2');
  index.write(authorization('2', 'a', 'deactivated', 100), 0);
  assert.is(index.find('me', 'dns:a'), undefined);
});

test('over the limit, the oldest entry is evicted and needs a lookup until it expires', () => {
  const index = indexOf(2);
  index.markLoaded(0);
  index.write(authorization('1', 'a', 'valid', 70), 0);
  index.write(authorization('2', 'b', 'valid', 90), 0);
  index.write(authorization('3', 'c', 'valid', 90), 0);
  assert.is(index.find('me', 'dns:a'), undefined);
  assert.is(index.find('me', 'dns:c'), '3');
  assert.ok(index.mayHaveMore('me', 'dns:a', 69));
  assert.not(index.mayHaveMore('me', 'dns:a', 70));
  for (const name of ['dns:b', 'dns:c', 'dns:d']) assert.not(index.mayHaveMore('me', name, 69));
  assert.not(index.mayHaveMore('you', 'dns:a', 69));
});

test('an entry evicted while the index is filling needs a lookup', () => {
  const index = indexOf(1);
  index.write(authorization('1', 'a', 'valid', 70), 0);
  index.write(authorization('2', 'b', 'valid', 70), 0);
  index.markLoaded(0);
  assert.ok(index.mayHaveMore('me', 'dns:a', 69), 'it was dropped and is still valid');
  assert.not(index.mayHaveMore('me', 'dns:b', 69));
});

test('multiple valid authorizations for one name count towards the limit', () => {
  const index = indexOf(8);
  index.markLoaded(0);
  for (let i = 0; i < 9; i++) index.write(authorization(`${i}`, 'a'), 0);
  assert.is(index.find('me', 'dns:a'), undefined);
  assert.ok(index.mayHaveMore('me', 'dns:a', 0));
});

test('an eviction starts a new filter once all earlier evictions have expired', () => {
  const index = indexOf(1);
  index.markLoaded(0);
  index.write(authorization('1', 'a', 'valid', 70), 0);
  index.write(authorization('2', 'b', 'valid', 170), 0);
  index.write(authorization('3', 'c', 'valid', 190), 100);
  assert.ok(index.mayHaveMore('me', 'dns:b', 169));
  assert.not(index.mayHaveMore('me', 'dns:a', 169), 'it had expired before');
});

test('authorizations that arrive in bulk need a lookup, and update existing entries', () => {
  const index = indexOf(2);
  index.markLoaded(0);
  index.write(authorization('1', 'a', 'valid', 70), 0);
  index.pass(authorization('1', 'a', 'revoked', 70), 0);
  assert.is(index.find('me', 'dns:a'), undefined);
  assert.not(index.mayHaveMore('me', 'dns:a', 69));
  index.pass(authorization('2', 'b', 'valid', 70), 0);
  index.pass(authorization('3', 'c', 'pending', 70), 0);
  assert.is(index.find('me', 'dns:b'), undefined);
  assert.ok(index.mayHaveMore('me', 'dns:b', 69));
  assert.not(index.mayHaveMore('me', 'dns:c', 69));
});

test('after the clock goes back, the database is searched for what had seemed expired', () => {
  const valid = authorization('1', 'a', 'valid', 100);
  const whileAhead: { readonly [how: string]: (index: ReusableAuthorizations) => void } = {
    'not loaded at startup': (index) => index.markLoaded(500),
    'skipped when written': (index) => index.write(valid, 500),
    'skipped in a bulk merge': (index) => index.pass(valid, 500),
    'evicted by another one for the same name': (index) => {
      index.write(valid, 0);
      index.write(authorization('2', 'a', 'pending', 600), 500);
    },
    'cleared from the filter': (index) => {
      index.pass(valid, 0);
      index.pass(authorization('2', 'b', 'valid', 600), 500);
    },
  };
  for (const [how, lose] of Object.entries(whileAhead)) {
    const index = indexOf(4);
    index.markLoaded(0);
    lose(index);
    index.write(authorization('3', 'c'), 10);
    assert.is(index.find('me', 'dns:a'), undefined, how);
    assert.ok(index.mayHaveMore('me', 'dns:a', 10), how);
    assert.not(index.mayHaveMore('me', 'dns:a', 500), how);
  }
});

test('RFC 8555 §7.1.4: a valid authorization is reused for a new order of its account', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const before = client.order(['a.example.com']).body;
  client.prove(before);
  const { body } = client.order(['a.example.com', 'b.example.com']);
  assert.is(body['authorizations'][0], before['authorizations'][0]);
  assert.is(body['status'], 'pending');
  assert.is(client.order(['a.example.com']).body['status'], 'ready');
});

test('RFC 8555 §7.1.4: authorizations are not shared between accounts, nor by wildcards', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  client.certificate(['a.example.com']);
  assert.is(Client.registered(rig).order(['a.example.com']).body['status'], 'pending');
  assert.is(client.order(['*.a.example.com']).body['status'], 'pending');
  const wildcard = client.order(['*.b.example.com']).body;
  client.prove(wildcard, 'dns-01');
  assert.is(client.order(['b.example.com']).body['status'], 'pending');
  assert.is(client.order(['*.b.example.com']).body['status'], 'ready');
});

test('RFC 8555 §7.5.2: deactivated and expired authorizations are not reused', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const order = client.order(['a.example.com', 'b.example.com']).body;
  client.prove(order);
  client.post(path(order['authorizations'][0]), { status: 'deactivated' });
  assert.is(client.order(['a.example.com']).body['status'], 'pending');
  assert.is(client.order(['b.example.com']).body['status'], 'ready');
  rig.advance(25 * HOUR_MS);
  assert.is(client.order(['b.example.com']).body['status'], 'pending');
});

test('an order lasts no longer than the authorizations it uses, and says so', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const proven = client.order(['a.example.com']).body;
  client.prove(proven);
  const { expires } = client.post(path(proven['authorizations'][0]), undefined).body;
  rig.advance(20 * HOUR_MS);
  const order = client.order(['a.example.com']);
  assert.equal([order.body['status'], order.body['expires']], ['ready', expires]);
  rig.advance(3.5 * HOUR_MS);
  assert.is(client.post(path(order.header('location')!), undefined).body['status'], 'ready');
  // Too little time is left for a client to finish.
  assert.is(client.order(['a.example.com']).body['status'], 'pending');
});

test('authorizations configured to last only minutes are also reused', () => {
  const client = Client.registered(new Rig({ policy: { authorizationExpiryMs: HOUR_MS / 2 } }));
  client.prove(client.order(['a.example.com']).body);
  assert.is(client.order(['a.example.com']).body['status'], 'ready');
});

test('a pending authorization is not shared between orders', () => {
  const client = Client.registered(new Rig());
  const [one, two] = [client.order(['a.example.com']).body, client.order(['a.example.com']).body];
  assert.is.not(one['authorizations'][0], two['authorizations'][0]);
});

test('when the validation used last is deactivated, the one before it is reused', () => {
  const client = Client.registered(new Rig());
  const [one, two] = [client.order(['a.example.com']).body, client.order(['a.example.com']).body];
  client.prove(one);
  client.prove(two);
  accepted(client.post(path(two['authorizations'][0]), { status: 'deactivated' }));
  assert.is(client.order(['a.example.com']).body['status'], 'ready');
});

test('a validation by a disabled challenge type does not hide an earlier one', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const [one, two] = [client.order(['a.example.com']).body, client.order(['a.example.com']).body];
  client.prove(one, 'dns-01');
  client.prove(two, 'http-01');
  rig.submit({ kind: 'configure', policy: { ...POLICY, challengeTypes: ['dns-01'] } });
  assert.equal(client.order(['a.example.com']).body['authorizations'], one['authorizations']);
});

test('after any writes and evictions, an emptied index holds exactly its limit again', async () => {
  const names = ['a', 'b', 'c'];
  const write = fc.tuple(fc.nat(8), fc.constantFrom('valid', 'valid', 'deactivated'), fc.nat(40));
  const property = fc.property(fc.array(write, { maxLength: 30, size: 'max' }), (writes) => {
    const index = indexOf(4);
    for (const [nowMs, [id, status, expiresMs]] of writes.entries())
      index.write(authorization(String(id), names[id % 3]!, status, expiresMs), nowMs);
    for (const name of names) index.write(authorization('last', name, 'deactivated'), 50);
    for (const name of 'vwxyz') index.write(authorization(name, name), 50);
    assert.equal(
      [...'vwxyz'].filter((name) => index.find('me', `dns:${name}`)),
      [...'wxyz'],
    );
  });
  await fc.assert(property);
});

test.run();
