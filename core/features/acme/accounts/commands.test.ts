import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64Url } from '../../../lib/bytes.ts';
import { LIMITS } from '../../../lib/limits.ts';
import { administer, Client, derOf, type Reply, serialIn } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { Rig } from '../../../testing/rig.ts';

const SECRET = new TextEncoder().encode('the secret of the first client!!');
const KEYS = new Map([['key-1', SECRET]]);

/** Asserts that a command is rejected with an error and a fix. */
function denied(reply: Reply, status: number, error: RegExp, fix: RegExp): void {
  assert.is(reply.status, status, reply.text);
  assert.match(reply.body['error'], error);
  assert.match(reply.body['fix'], fix);
  assert.is(reply.header('content-type'), 'application/json');
}

const idOf = (client: Client): string => client.kid.split('/').at(-1)!;
const lines = (rig: Rig, message: string): readonly object[] => {
  return rig.logs.filter((line) => line.message === message).map(({ fields }) => fields);
};

test('an invalid argument is rejected with a message, and leaves no trace', () => {
  const rig = new Rig();
  for (const serial of ['', '0', 'AB', '0x12', 'ab:cd', 'ab'.repeat(21), '../x']) {
    const reply = administer(rig, { kind: 'revoke', serial });
    denied(reply, 400, /invalid serial number/, /lowercase hex/);
  }
  for (const reason of [-1, 7, 8, 11, 1.5, Number.NaN]) {
    const reply = administer(rig, { kind: 'revoke', serial: 'ab', reason });
    denied(reply, 400, /invalid revocation reason/, /0 to 6, 9 or 10/);
  }
  for (const account of ['', 'a b', 'a/b', 'é', 'x'.repeat(129)]) {
    denied(
      administer(rig, { kind: 'deactivate', account }),
      400,
      /invalid account ID/,
      /account URL/,
    );
  }
  for (const kid of ['', 'a b', 'é', 'x'.repeat(256)]) {
    denied(
      administer(rig, { kind: 'revoke-eab', kid }),
      400,
      /invalid EAB key ID/,
      /akamu eab list/,
    );
  }
  assert.is(rig.persists, 0);
});

test('a standalone node reports an unknown object as nonexistent', () => {
  const rig = new Rig();
  denied(
    administer(rig, { kind: 'revoke', serial: 'ab' }),
    404,
    /certificate not found/,
    /akamu cert list/,
  );
  denied(
    administer(rig, { kind: 'deactivate', account: 'a' }),
    404,
    /account not found/,
    /akamu account list/,
  );
  denied(
    administer(rig, { kind: 'revoke-eab', kid: 'key-1' }),
    404,
    /EAB key not found/,
    /akamu eab list/,
  );
  denied(administer(rig, { kind: 'status' }), 409, /single-node mode/, /\[gossip\]/);
  assert.is(rig.persists, 0);
});

test('a node that is not serving rejects commands, and says where to run them', () => {
  const cluster = new Cluster(['a', 'b']);
  const client = Client.registered(cluster.rig('a'));
  cluster.run(2);
  administer(cluster.rig('a'), { kind: 'remove', node: 'b' });
  cluster.run(2);
  const b = cluster.rig('b');
  const reply = administer(b, { kind: 'deactivate', account: idOf(client) });
  denied(reply, 503, /removed from its cluster/, /another node/);
  assert.is(b.columns('account', idOf(client)).state, 'valid');
});

test('a certificate is revoked with the given reason, and the log records who did it', () => {
  const rig = new Rig();
  const serial = serialIn(Client.registered(rig).certificate(['a.example.com']).url);
  const reply = accepted(administer(rig, { kind: 'revoke', serial, reason: 4 }));
  const revokedMs = rig.now.wallMs;
  const stands = { serial, names: ['a.example.com'], status: 'revoked', reason: 4, revokedMs };
  assert.equal(reply.body, { ...stands, changed: true });
  assert.is(rig.columns('certificate', serial).state, 'revoked');
  const details = {
    serial,
    reason: 4,
    by: 'local operator',
    why: 'superseded',
    names: 'a.example.com',
  };
  assert.equal(lines(rig, 'certificate revoked'), [details]);
  rig.advance(5000);
  const again = administer(rig, { kind: 'revoke', serial, reason: 5 });
  assert.equal(accepted(again).body, { ...stands, changed: false });
  assert.is(lines(rig, 'certificate revoked').length, 1);
});

test('a certificate revoked by an operator is on the CRL, and its owner cannot revoke it again', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { url, pem } = client.certificate(['a.example.com']);
  accepted(administer(rig, { kind: 'revoke', serial: serialIn(url) }));
  const again = { certificate: derOf(pem), reason: 5 };
  refused(client.post('/acme/revoke-cert', again), 'alreadyRevoked', /already revoked/);
  const { response } = rig.request({ method: 'GET', target: '/ca/crl', contentType: '', body: '' });
  const listed = Buffer.from(response!.body as Uint8Array).toString();
  assert.match(listed, serialIn(url));
});

test("the log distinguishes client requests from operator actions, whatever the operator's name", () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { url, pem } = client.certificate(['a.example.com']);
  accepted(client.revoke(pem));
  const [by, via] = [`account ${idOf(client)}`, 'acme'];
  const details = {
    serial: serialIn(url),
    reason: 0,
    by,
    via,
    why: 'unspecified',
    names: 'a.example.com',
  };
  assert.equal(lines(rig, 'certificate revoked'), [details]);
  accepted(client.post(`/acme/account/${idOf(client)}`, { status: 'deactivated' }));
  const account = idOf(client);
  assert.equal(lines(rig, 'account deactivated'), [{ account, by: 'itself', via }]);
});

test('a deactivated account is rejected, and deactivating it again returns its current state', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const account = idOf(client);
  const stands = { account, status: 'deactivated' };
  const first = administer(rig, { kind: 'deactivate', account });
  assert.equal(accepted(first).body, { ...stands, changed: true });
  refused(client.order(['a.example.com']), 'unauthorized', /deactivated/, 401);
  const again = administer(rig, { kind: 'deactivate', account });
  assert.equal(accepted(again).body, { ...stands, changed: false });
  assert.equal(lines(rig, 'account deactivated'), [{ account, by: 'local operator' }]);
});

test('a revoked key from the config creates no account, even on a standalone node', () => {
  const rig = new Rig({ policy: { externalAccountRequired: true, eabKeys: KEYS } });
  const stands = { kid: 'key-1', status: 'revoked', usedBy: null };
  const reply = administer(rig, { kind: 'revoke-eab', kid: 'key-1' });
  assert.equal(accepted(reply).body, { ...stands, changed: true });
  const client = new Client(rig);
  const externalAccountBinding = client.binding('key-1', SECRET);
  refused(client.register({ externalAccountBinding }), 'unauthorized', /was revoked/);
  const again = administer(rig, { kind: 'revoke-eab', kid: 'key-1' });
  assert.equal(accepted(again).body, { ...stands, changed: false });
  const after = new Rig({ database: rig.database, policy: rig.policy });
  const other = new Client(after);
  const binding = other.binding('key-1', SECRET);
  refused(other.register({ externalAccountBinding: binding }), 'unauthorized', /was revoked/);
});

/** In the form that commands take. */
const text = (secret: Uint8Array): string => toBase64Url(secret);
const CREATE_EAB = {
  kind: 'create-eab',
  kid: 'new',
  secret: text(SECRET),
  isShared: false,
} as const;

test('a key created at runtime binds one account, and cannot be created again', () => {
  const rig = new Rig({ policy: { externalAccountRequired: true, eabKeys: KEYS } });
  assert.equal(accepted(administer(rig, CREATE_EAB)).body, {
    kid: 'new',
    state: 'free',
    grants: [],
    profile: null,
  });
  denied(administer(rig, CREATE_EAB), 409, /exists/, /choose another/);
  denied(administer(rig, { ...CREATE_EAB, kid: 'key-1' }), 409, /exists/, /choose another/);
  for (const kid of ['a b', '', '.', '..']) {
    denied(administer(rig, { ...CREATE_EAB, kid }), 400, /invalid EAB key ID/, /printable ASCII/);
  }
  denied(
    administer(rig, { ...CREATE_EAB, kid: 'x', secret: 'AAAA' }),
    400,
    /too short/,
    /32 bytes/,
  );
  const [client, other] = [new Client(rig), new Client(rig)];
  accepted(client.register({ externalAccountBinding: client.binding('new', SECRET) }), 201);
  const again = other.register({ externalAccountBinding: other.binding('new', SECRET) });
  refused(again, 'unauthorized', /already been used/);
  assert.not.match(JSON.stringify(rig.logs), text(SECRET));
});

test('a multi-account key admits a whole fleet on every node, until it is revoked', () => {
  const cluster = new Cluster(['a', 'b'], { policy: { externalAccountRequired: true } });
  const [a, b] = [cluster.rig('a'), cluster.rig('b')];
  assert.is(accepted(administer(a, { ...CREATE_EAB, isShared: true })).body['state'], 'shared');
  const join = (rig: Rig): Reply => {
    const client = new Client(rig);
    return client.register({ externalAccountBinding: client.binding('new', SECRET) });
  };
  for (const rig of [b, a, b]) assert.is(accepted(join(rig), 201).body['status'], 'valid');
  denied(administer(b, CREATE_EAB), 409, /exists/, /choose another/);
  accepted(administer(b, { kind: 'revoke-eab', kid: 'new' }));
  for (const rig of [a, b]) refused(join(rig), 'unauthorized', /was revoked/);
});

test('revoking a key reports the account that used it, and leaves that account unchanged', () => {
  const rig = new Rig({ policy: { externalAccountRequired: true, eabKeys: KEYS } });
  const client = new Client(rig);
  accepted(client.register({ externalAccountBinding: client.binding('key-1', SECRET) }), 201);
  const reply = administer(rig, { kind: 'revoke-eab', kid: 'key-1' });
  assert.is(accepted(reply).body['usedBy'], idOf(client));
  accepted(client.order(['a.example.com']), 201);
});

test('a command on any node first fetches what another node has just written', () => {
  const cluster = new Cluster(['a', 'b', 'c'], { policy: { externalAccountRequired: true } });
  const policy = { ...cluster.rig('a').policy, externalAccountRequired: true, eabKeys: KEYS };
  cluster.rig('a').submit({ kind: 'configure', policy });
  const client = new Client(cluster.rig('a'));
  client.register({ externalAccountBinding: client.binding('key-1', SECRET) });
  const { url } = client.certificate(['a.example.com']);
  const [b, c] = [cluster.rig('b'), cluster.rig('c')];
  assert.is(b.database.has(`certificate/${serialIn(url)}`), false, 'nobody has told b yet');
  const revoked = accepted(administer(b, { kind: 'revoke', serial: serialIn(url) }));
  assert.is(revoked.body['changed'], true);
  const account = idOf(client);
  assert.is(accepted(administer(c, { kind: 'deactivate', account })).body['changed'], true);
  accepted(administer(b, { kind: 'revoke-eab', kid: 'key-1' }));
  cluster.run(2);
  for (const rig of cluster.rigs.values()) {
    assert.is(rig.columns('certificate', serialIn(url)).state, 'revoked');
    assert.is(rig.columns('account', account).state, 'deactivated');
    assert.is(
      accepted(administer(rig, { kind: 'revoke-eab', kid: 'key-1' })).body['changed'],
      false,
    );
  }
});

test('an object that no member knows is rejected once all members have been queried', () => {
  const cluster = new Cluster(['a', 'b']);
  const a = cluster.rig('a');
  denied(
    administer(a, { kind: 'revoke', serial: 'ab' }),
    404,
    /^certificate not found$/,
    /akamu cert list/,
  );
  const marks = a.effects.filter((effect) => effect.kind === 'mark').map(({ name }) => name);
  assert.ok(marks.includes('a sync barrier ran before a refusal'));
});

test('no rejection is final while a member is not responding', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(2);
  const rig = cluster.rig('a');
  // Nothing is delivered while it waits.
  rig.settle = () => rig.advance(LIMITS.barrierMs);
  const reply = administer(rig, { kind: 'revoke', serial: 'ab' });
  denied(reply, 503, /certificate not found, but \S+ is unreachable/, /retry/);
  assert.is(reply.body['code'], 'peers_unreachable');
});

test('after revocations on both sides of a partition, the first wins on every node', () => {
  const cluster = new Cluster(['a', 'b']);
  const serial = serialIn(Client.registered(cluster.rig('a')).certificate(['a.example.com']).url);
  cluster.run(2);
  cluster.split(['a'], ['b']);
  const [a, b] = [cluster.rig('a'), cluster.rig('b')];
  accepted(administer(a, { kind: 'revoke', serial, reason: 1 }));
  cluster.run(1);
  accepted(administer(b, { kind: 'revoke', serial, reason: 4 }));
  cluster.heal();
  cluster.run(20);
  for (const rig of [a, b]) {
    const { body } = administer(rig, { kind: 'revoke', serial });
    assert.equal([body['reason'], body['changed']], [1, false]);
  }
});

test.run();
