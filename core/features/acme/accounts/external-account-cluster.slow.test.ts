import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { registerMember } from '../../../crdt/fields.ts';
import { MAX_SET_MEMBERS } from '../../../crdt/lattice.ts';
import { LIMITS } from '../../../lib/limits.ts';
import { Client, type Reply } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';

const NAMES = ['a', 'b', 'c'];
const SECRET = new TextEncoder().encode('the secret of the first client!!');
const OTHER = new TextEncoder().encode('a secret that somebody mistyped!');
const LONG_KID = 'k'.repeat(255);

/** Puts keys into the configuration of one node. */
function configure(cluster: Cluster, node: string, keys: readonly [string, Uint8Array][]): void {
  const policy = { ...POLICY, externalAccountRequired: true, eabKeys: new Map(keys) };
  cluster.rig(node).submit({ kind: 'configure', policy });
}

/** A cluster in which every account needs a key, and only node a has keys configured. */
function createFixture(keys: readonly [string, Uint8Array][] = [['key-1', SECRET]]): Cluster {
  const cluster = new Cluster(NAMES, { policy: { externalAccountRequired: true } });
  configure(cluster, 'a', keys);
  cluster.run(2);
  return cluster;
}

function register(client: Client, kid = 'key-1', secret = SECRET): Reply {
  return client.register({ externalAccountBinding: client.binding(kid, secret) });
}

const warnings = (rig: Rig): readonly string[] => {
  return rig.logs.filter(({ level }) => level === 'warn').map(({ message }) => message);
};

test('upstream failure 19: a key that was used on one node is used up on every node', () => {
  const cluster = createFixture();
  accepted(register(new Client(cluster.rig('b'))), 201);
  cluster.run(1);
  for (const node of NAMES) {
    const reply = register(new Client(cluster.rig(node)));
    refused(reply, 'unauthorized', /already been used/);
  }
});

test('a key configured on one node works on every node, but only with its secret', () => {
  const cluster = createFixture();
  const client = new Client(cluster.rig('c'));
  refused(register(client, 'key-1', OTHER), 'unauthorized', /does not verify/);
  refused(register(client, 'key-2'), 'unauthorized', /key is unknown/);
  const { body } = accepted(register(client), 201);
  assert.is(body['status'], 'valid');
});

test('the account that used a key can repeat its request with that key', () => {
  const cluster = createFixture();
  const client = new Client(cluster.rig('b'));
  accepted(register(client), 201);
  cluster.run(1);
  client.rig = cluster.rig('c');
  assert.is(register(client).status, 200);
});

test('the secret never appears in plaintext in records, messages, effects or the log', () => {
  const cluster = createFixture([
    ['key-1', SECRET],
    [LONG_KID, OTHER],
  ]);
  accepted(register(new Client(cluster.rig('b'))), 201);
  cluster.run(2);
  for (const rig of cluster.rigs.values()) {
    assert.is(rig.select({ kind: 'eab', limit: 9 }).length, 2);
    const seen = JSON.stringify([rig.effects, [...rig.database.values()], [...rig.metadata]]);
    for (const secret of [SECRET, OTHER]) {
      const bytes = Buffer.from(secret);
      const forms = [bytes.toString(), bytes.toString('base64url'), bytes.toString('base64')];
      for (const form of [...forms, bytes.toString('hex'), [...bytes].join(',')]) {
        assert.not(seen.includes(form), form);
      }
    }
  }
});

test('a key identifier that is too long for a record still works', () => {
  const cluster = createFixture([[LONG_KID, SECRET]]);
  accepted(register(new Client(cluster.rig('b')), LONG_KID), 201);
  cluster.run(1);
  const reply = register(new Client(cluster.rig('c')), LONG_KID);
  refused(reply, 'unauthorized', /already been used/);
  configure(cluster, 'a', []);
  cluster.run(1);
  refused(register(new Client(cluster.rig('c')), LONG_KID), 'unauthorized', /disabled/);
});

/** Expects the same answer from every node. */
function expectKey(cluster: Cluster, works: boolean, secret = SECRET): void {
  cluster.run(2);
  for (const node of NAMES) {
    // Only a key that is enabled, with the right secret, gets as far as "used before".
    const { status, body } = register(new Client(cluster.rig(node)), 'key-1', secret);
    assert.is(status === 201 || /already been used/.test(body['detail']), works, node);
  }
}

test('a key that is removed from one file stops working everywhere, until it is back in that file', () => {
  const cluster = createFixture();
  configure(cluster, 'b', [['key-1', SECRET]]);
  configure(cluster, 'c', []);
  expectKey(cluster, true);
  configure(cluster, 'a', []);
  expectKey(cluster, false);
  // Neither a reload of a file that still has it, nor a new copy of that file, brings it back.
  configure(cluster, 'b', [['key-1', SECRET]]);
  configure(cluster, 'c', [['key-1', SECRET]]);
  assert.match(warnings(cluster.rig('b')).join(), /EAB key in the config file is disabled/);
  expectKey(cluster, false);
  configure(cluster, 'a', [['key-1', SECRET]]);
  expectKey(cluster, true);
});

test('a key that was removed while its node was stopped is disabled at the next start', () => {
  const cluster = createFixture();
  const { database, metadata } = cluster.rig('a');
  cluster.restart('a', { database, metadata });
  cluster.run(6);
  expectKey(cluster, false);
});

test('a removal takes effect on its node immediately, before the database responds', () => {
  const cluster = createFixture();
  const rig = cluster.rig('a');
  rig.holds = ({ selections }) => selections.some(({ kind }) => kind === 'eab');
  configure(cluster, 'a', []);
  assert.is(rig.held, 1);
  refused(register(new Client(rig)), 'unauthorized', /disabled/);
});

test('a removal is not undone by a node that puts the key back across a partition', () => {
  const cluster = createFixture();
  configure(cluster, 'b', [['key-1', SECRET]]);
  configure(cluster, 'b', []);
  cluster.run(2);
  cluster.split(['a'], ['b', 'c']);
  configure(cluster, 'a', []);
  cluster.rig('b').advance(5);
  configure(cluster, 'b', [['key-1', SECRET]]);
  cluster.heal();
  cluster.run(25);
  expectKey(cluster, false);
});

test('a changed secret stops the old one at once, and works when all files that list the key agree', () => {
  const cluster = createFixture();
  configure(cluster, 'b', [['key-1', SECRET]]);
  cluster.run(2);
  configure(cluster, 'a', [['key-1', OTHER]]);
  expectKey(cluster, false, SECRET);
  expectKey(cluster, false, OTHER);
  configure(cluster, 'b', [['key-1', OTHER]]);
  expectKey(cluster, false, SECRET);
  expectKey(cluster, true, OTHER);
});

test('a key from akamu eab create needs no config file', () => {
  const cluster = createFixture([]);
  const secret = Buffer.from(SECRET).toString('base64url');
  cluster.rig('a').administer({ kind: 'create-eab', kid: 'key-1', secret, isShared: true });
  cluster.run(2);
  for (const node of NAMES) configure(cluster, node, []);
  expectKey(cluster, true);
});

test('a node that has left its cluster does not accept a key that was removed from its file', () => {
  const { database, metadata } = createFixture().rig('a');
  refused(
    register(new Client(new Rig({ node: 'a', database, metadata }))),
    'unauthorized',
    /disabled/,
  );
});

test('if a key is used on both sides of a partition, one account survives and the other is revoked', () => {
  const cluster = createFixture();
  cluster.split(['a'], ['b', 'c']);
  const one = new Client(cluster.rig('a'));
  accepted(register(one), 201);
  cluster.rig('b').advance(5);
  const other = new Client(cluster.rig('b'));
  accepted(register(other), 201);
  const { body: order } = accepted(other.order(['b.example.com']), 201);
  cluster.heal();
  cluster.run(25);
  for (const node of NAMES) {
    const rig = cluster.rig(node);
    for (const client of [one, other]) client.rig = rig;
    assert.is(accepted(one.post(`/acme/account/${idOf(one)}`, {})).body['status'], 'valid');
    refused(other.order(['x.example.com']), 'unauthorized', /account is revoked/, 401);
    refused(register(other), 'unauthorized', /account is revoked/, 401);
    const used = registerMember(rig.record('eab', 'key-1'), 'used', 'account');
    assert.is(used, idOf(one));
    const kept = rig.select({ kind: 'order', owner: idOf(other), limit: 9 });
    assert.is(kept.length, [order].length, 'nothing of it is lost');
  }
});

test('the config cannot undo the revocation of a key', () => {
  const cluster = createFixture();
  const rig = cluster.rig('a');
  const key = rig.record('eab', 'key-1');
  const database = new Map(rig.database);
  database.set('eab/key-1', { ...key, fields: { ...key.fields, status: 'revoked' } });
  cluster.restart('a', { database, metadata: rig.metadata });
  configure(cluster, 'a', [['key-1', SECRET]]);
  cluster.run(2);
  assert.match(warnings(cluster.rig('a')).join(), /was revoked/);
  refused(register(new Client(cluster.rig('a'))), 'unauthorized', /was revoked/);
});

test('all keys are stored as records, even if they do not fit in the cache', () => {
  const count = 2 * LIMITS.selectionPage + 7;
  const keys = Array.from(
    { length: count },
    (_, i) => [`key-${i}`, SECRET] as [string, Uint8Array],
  );
  const cluster = new Cluster(['a'], { limits: { cacheRecords: LIMITS.selectionPage + 50 } });
  configure(cluster, 'a', keys);
  assert.is(cluster.rig('a').select({ kind: 'eab', limit: 9999 }).length, count);
  const { persists } = cluster.rig('a');
  configure(cluster, 'a', keys);
  assert.is(cluster.rig('a').persists, persists, 'what is known already is not written again');
});

test('a standalone node uses the keys in its config without storing them as records', () => {
  const rig = new Rig();
  const policy = { ...POLICY, eabKeys: new Map([['key-1', SECRET]]) };
  rig.submit({ kind: 'configure', policy });
  assert.is(rig.select({ kind: 'eab', limit: 9 }).length, 0);
  rig.submit({ kind: 'configure', policy: { ...policy, eabKeys: new Map([['key-1', OTHER]]) } });
  accepted(register(new Client(rig), 'key-1', OTHER), 201);
});

test('a key used on a standalone node stays used when the node joins a cluster', () => {
  const alone = new Rig({ node: 'a' });
  alone.submit({
    kind: 'configure',
    policy: { ...POLICY, eabKeys: new Map([['key-1', SECRET]]) },
  });
  accepted(register(new Client(alone)), 201);
  const cluster = new Cluster(NAMES, { policy: { externalAccountRequired: true } });
  cluster.restart('a', { database: alone.database, metadata: alone.metadata });
  configure(cluster, 'a', [['key-1', SECRET]]);
  cluster.run(6);
  refused(register(new Client(cluster.rig('c'))), 'unauthorized', /already been used/);
});

const idOf = (client: Client): string => client.kid.split('/').at(-1)!;

test('a key that a restored node no longer lists is disabled, although its backup never had it', () => {
  const cluster = createFixture([]);
  const backup = {
    database: new Map(cluster.rig('a').database),
    metadata: new Map(cluster.rig('a').metadata),
  };
  configure(cluster, 'a', [['key-1', SECRET]]);
  cluster.run(2);
  cluster.restart('a', backup);
  cluster.run(6);
  assert.is(register(new Client(cluster.rig('b'))).status, 403);
});

test('a node with an outdated file rejects a removed key once it learns of the removal', () => {
  const cluster = rolledBackAfter([]);
  expectKey(cluster, false);
  configure(cluster, 'a', [['key-1', SECRET]]);
  expectKey(cluster, true);
});

test('a node with an outdated file rejects a replaced secret once it learns of the change', () => {
  expectKey(rolledBackAfter([['key-1', OTHER]]), false, SECRET);
});

/**
 * Changes the keys of node a, then rolls back its database and its file, as a VM snapshot does. The
 * node is ready before it receives the change from its peers.
 */
function rolledBackAfter(keys: readonly [string, Uint8Array][]): Cluster {
  const cluster = createFixture();
  const { database, metadata } = cluster.rig('a');
  const policy = { externalAccountRequired: true, eabKeys: new Map([['key-1', SECRET]]) };
  const snapshot = { database: new Map(database), metadata: new Map(metadata), policy };
  configure(cluster, 'a', keys);
  cluster.run(2);
  cluster.split(['a'], ['b', 'c']);
  cluster.restart('a', snapshot);
  cluster.run(6);
  assert.ok(cluster.rig('a').node.ready);
  cluster.heal();
  cluster.run(25);
  return cluster;
}

test('a key that keeps changing shows in the gauges, and the log names it before it is full', () => {
  const cluster = createFixture();
  const a = cluster.rig('a');
  const change = (times: number): void => {
    for (let n = 0; n < times; n++) configure(cluster, 'a', [['key-1', n % 2 ? SECRET : OTHER]]);
  };
  change(MAX_SET_MEMBERS / 2 - 2);
  assert.equal(warnings(a), []);
  change(2);
  assert.is(a.node.gauges.limitUsage.eab_key_changes, 0.5 + 1 / MAX_SET_MEMBERS);
  assert.equal(warnings(a), ['an EAB key in the config file is nearing its limit of changes']);
  accepted(register(new Client(a)), 201);
  change(MAX_SET_MEMBERS / 2);
  assert.match(String(a.logs.at(-1)!.fields['reason']), '256 times');
  configure(cluster, 'a', [['key-2', SECRET]]);
  assert.is(a.node.gauges.limitUsage.eab_key_changes, 1 / MAX_SET_MEMBERS);
});

test.run();
