// A node that loses its database comes back at its URL as a new node, and replaces its old
// identity.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { entriesOf, LOG } from '../../features/issuance-log/testing/logged.ts';
import { issue, type JsonBody, read } from '../../testing/client.ts';
import { Cluster, descriptorOf, urlOf } from '../../testing/cluster.ts';
import { nodeRecord } from '../../testing/node-record.ts';
import type { Rig } from '../../testing/rig.ts';
import type { NodeDescriptor } from './descriptor.ts';
import { Membership } from './membership.ts';

function statusOf(rig: Rig): JsonBody {
  return read(rig.administer({ kind: 'status' })!).body;
}

/** The members that a node shows, and the nodes that it knows to be replaced. */
function viewOf(rig: Rig): readonly unknown[] {
  const { members, replaced } = statusOf(rig);
  return [members.map(({ node }: JsonBody) => node), replaced];
}

function replacements(cluster: Cluster): number {
  const logs = [...cluster.rigs.values()].flatMap((rig) => rig.logs);
  return logs.filter(({ message }) => message.startsWith('node replaced')).length;
}

function replacedRecord(descriptor: NodeDescriptor, replacedBy: string) {
  const record = nodeRecord(descriptor);
  Object.assign((record.fields['descriptor'] as JsonBody).value, { replacedBy });
  return record;
}

function rebuild(cluster: Cluster, old: string, next: string): void {
  cluster.stop(old);
  cluster.add(next, urlOf(old));
  cluster.routes.set(urlOf(old), () => next);
}

test('a member is displaced by a response at its URL, not by a claim, and moving undoes it', () => {
  const [old, next] = ['old', 'next'].map((node) => ({ ...descriptorOf(node), url: 'http://n' }));
  const membership = new Membership(
    { self: descriptorOf('self'), peers: ['http://n', 'http://other'], intervalMs: 1000 },
    7,
  );
  for (const each of [old!, descriptorOf('b')]) membership.observe(nodeRecord(each));
  membership.noteHandshake('http://n', old!);
  membership.observe(nodeRecord(next!));
  membership.noteHandshake(null, next!);
  assert.equal(membership.peers, ['old', 'b', 'next']);
  membership.noteHandshake('http://n', next!);
  assert.equal(membership.peers, ['b', 'next']);
  membership.observe(nodeRecord({ ...old!, url: 'http://moved', madeMs: old!.madeMs + 1 }));
  assert.equal([...membership.peers].sort(), ['b', 'next', 'old']);
});

test('a member that is listed under a different name than it advertises is displaced too', () => {
  const [old, next] = ['old', 'next'].map((node) => ({ ...descriptorOf(node), url: 'http://n' }));
  const displaced = (peers: readonly string[], discovery = false): string | undefined => {
    const self = descriptorOf('self');
    const membership = new Membership({ self, peers, discovery, intervalMs: 1000 }, 7);
    for (const each of [old!, next!]) membership.observe(nodeRecord(each));
    membership.noteHandshake('http://alias', next!);
    return membership.successorOf('old');
  };
  assert.is(displaced(['http://alias']), 'next');
  assert.is(displaced(['http://alias'], true), 'next', 'its advertised name need not resolve');
  assert.is(displaced(['http://alias', 'http://down']), undefined, 'it may be at the other URL');
});

for (const wasReplaced of [false, true]) {
  const when = wasReplaced ? 'after' : 'before';
  test(`a late message ${when} a replacement only delays it`, () => {
    const [old, next] = ['old', 'next'].map((node) => ({ ...descriptorOf(node), url: 'http://n' }));
    const membership = new Membership({ self: descriptorOf('self'), peers: [], intervalMs: 1 }, 7);
    for (const each of [old!, next!]) membership.observe(nodeRecord(each));
    membership.noteHandshake('http://n', next!, 0);
    if (wasReplaced) membership.observe(replacedRecord(old!, 'next'));
    membership.noteContact('old', 1000);
    membership.observe(nodeRecord(old!));
    membership.noteHandshake('http://n', next!, 300_000);
    assert.is(membership.successorOf('old'), undefined);
    membership.noteHandshake('http://n', next!, 301_000);
    assert.is(membership.successorOf('old'), 'next');
  });
}

test("a replacement counts even if its writer missed the member's last key rotation", () => {
  const old = descriptorOf('old');
  const rotated = { ...old, kem: 'bmV3', madeMs: old.madeMs + 1 };
  const membership = new Membership({ self: descriptorOf('self'), peers: [], intervalMs: 1 }, 7);
  membership.observe(nodeRecord(rotated));
  membership.observe(replacedRecord(old, 'next'));
  assert.equal(membership.peers, []);
  membership.observe(nodeRecord(old));
  assert.is(membership.members.get('old')?.kem, rotated.kem, 'it returns with its latest key');
});

test('a rebuilt node replaces its old identity on every node, even after restarts', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.run(2);
  rebuild(cluster, 'c', 'c2');
  cluster.run(4);
  assert.equal(viewOf(cluster.rig('a')), [['b', 'c2'], { c: 'c2' }]);
  assert.equal(viewOf(cluster.rig('c2')), [['a', 'b'], { c: 'c2' }]);
  assert.equal([...cluster.rig('a').node.gauges.lags.keys()].sort(), ['b', 'c2']);
  const { database, metadata } = cluster.rig('b');
  cluster.stop('c2');
  cluster.restart('b', { database, metadata });
  assert.equal(viewOf(cluster.rig('b')), [['a', 'c2'], { c: 'c2' }]);
});

test('a node that no other node lists is replaced as well', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.add('c', urlOf('c'));
  cluster.run(3);
  rebuild(cluster, 'c', 'c2');
  cluster.run(4);
  assert.equal(viewOf(cluster.rig('a')), [['b', 'c2'], { c: 'c2' }]);
});

test('a node that is merely down is not replaced', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.stop('c');
  cluster.add('d', urlOf('d'));
  cluster.run(30);
  assert.equal(viewOf(cluster.rig('a')), [['b', 'c', 'd'], {}]);
});

let turn = 0;
for (const [where, route] of [
  ['the old node', () => 'c'],
  ['the new node', () => 'd'],
  ['a load balancer', () => (turn++ % 3 === 0 ? 'c' : 'd')],
] as const) {
  test(`two running nodes with one URL that leads to ${where} both stay members`, () => {
    const cluster = new Cluster(['a', 'b', 'c']);
    cluster.run(2);
    cluster.add('d', urlOf('c'));
    cluster.routes.set(urlOf('c'), route);
    cluster.run(30);
    assert.equal(viewOf(cluster.rig('a')), [['b', 'c', 'd'], {}]);
    // They have run side by side, so one that stops is at first an outage.
    cluster.stop('c');
    cluster.routes.set(urlOf('c'), () => 'd');
    cluster.run(30);
    assert.equal(viewOf(cluster.rig('a')), [['b', 'c', 'd'], {}]);
    assert.is(replacements(cluster), 0);
  });
}

test('a node that was replaced during a partition comes back with its writes', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.run(2);
  cluster.split(['a', 'b', 'd'], ['c']);
  cluster.add('d', urlOf('c'));
  cluster.routes.set(urlOf('c'), () => 'd');
  cluster.run(5);
  issue(cluster.rig('c'), 'c.example.com');
  assert.equal(viewOf(cluster.rig('a')), [['b', 'd'], { c: 'd' }]);
  const before = replacements(cluster);
  // Only b can reach it, and a must not replace it repeatedly.
  cluster.heal();
  cluster.cut('a', 'c');
  cluster.run(60);
  assert.equal(viewOf(cluster.rig('a')), [['b', 'c', 'd'], {}]);
  assert.is(replacements(cluster), before);
  assert.ok([...cluster.rig('a').database.keys()].some((key) => key.startsWith('certificate/')));
});

test('removing a replaced node names its successor, so that its host is left alone', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  rebuild(cluster, 'c', 'c2');
  cluster.run(5);
  const remove = (node: string): JsonBody => {
    return read(cluster.rig('a').administer({ kind: 'remove', node })!).body;
  };
  assert.equal(remove('c'), { node: 'c', status: 'removed', successor: 'c2' });
  assert.equal(statusOf(cluster.rig('a'))['replaced'], {});
  assert.equal(remove('b'), { node: 'b', status: 'removed' });
});

test('the log continues while its voters are rebuilt one by one, the founder first', () => {
  const cluster = new Cluster(['a', 'b', 'c'], { policy: { log: LOG } });
  cluster.run(6);
  issue(cluster.rig('b'), 'first.example.com');
  cluster.run(6);
  const before = entriesOf(cluster.rig('b'));
  for (const old of ['a', 'b', 'c']) {
    rebuild(cluster, old, `${old}2`);
    cluster.run(200);
  }
  const { voters, stopped } = read(cluster.rig('c2').administer({ kind: 'log-status' })!).body;
  assert.equal([voters.map(({ node }: JsonBody) => node), stopped], [['a2', 'b2', 'c2'], null]);
  assert.equal(entriesOf(cluster.rig('c2')).slice(0, before.length), before);
});

test('two voters that replace each other in a partition do not fork the log', () => {
  const cluster = new Cluster(['a', 'b'], { policy: { log: LOG } });
  cluster.run(12);
  const before = entriesOf(cluster.rig('a'));
  cluster.split(['a', 'b2'], ['b', 'a2']);
  for (const old of ['a', 'b']) {
    cluster.add(`${old}2`, urlOf(old));
    const isOwnSide = (from: string): boolean => from === old || from.endsWith('2');
    cluster.routes.set(urlOf(old), (from) => (isOwnSide(from) ? old : `${old}2`));
  }
  cluster.run(10);
  for (const node of ['a', 'b']) issue(cluster.rig(node), `${node}.example.com`);
  cluster.run(200);
  assert.equal(statusOf(cluster.rig('a'))['replaced'], { b: 'b2' });
  assert.equal(statusOf(cluster.rig('b'))['replaced'], { a: 'a2' });
  for (const node of ['a', 'b']) assert.equal(entriesOf(cluster.rig(node)), before, node);
  // Only an operator can vouch that the other voter is gone.
  const { voters } = read(cluster.rig('a').administer({ kind: 'log-status' })!).body;
  assert.match(voters[1].reason, 'it was replaced');
  cluster.rig('a').administer({ kind: 'remove', node: 'b' });
  cluster.run(200);
  assert.ok(entriesOf(cluster.rig('a')).length > before.length);
});

test.run();
