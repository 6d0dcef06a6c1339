import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { NodeDescriptor } from '../../gossip/members/descriptor.ts';
import { administer, Client } from '../../testing/client.ts';
import { Cluster, descriptorOf } from '../../testing/cluster.ts';
import { Rig } from '../../testing/rig.ts';

const MAY = { kind: 'may-rotate' } as const;

/** The node with its nth key. */
function renewed(node: string, n: number): NodeDescriptor {
  return { ...descriptorOf(node), kem: `a2Vt${n}`, certificate: `Y2VydA${n}`, madeMs: n * 1000 };
}

function rotate(rig: Rig, descriptor: NodeDescriptor): void {
  const { status, body } = administer(rig, { kind: 'rotated', descriptor });
  assert.is(status, 200);
  assert.equal(body, descriptor);
}

/** The key of `node` that the shell of a rig was told to use. */
function keyAt(rig: Rig, node: string): string | undefined {
  const emitted = rig.effects.filter((effect) => effect.kind === 'members').at(-1);
  return emitted?.members.find((member) => member.node === node)?.kem;
}

function lines(rig: Rig, message: RegExp): number {
  return rig.logs.filter((line) => message.test(line.message)).length;
}

test('a standalone, starting or removed node refuses to rotate, and says why', () => {
  const alone = administer(new Rig(), MAY);
  assert.is(alone.status, 409);
  assert.is(alone.body['code'], 'not_enabled');
  const slow = new Cluster(['a'], { holds: () => true }).rig('a');
  const early = administer(slow, MAY);
  assert.is(early.status, 503);
  assert.match(early.body['error'], /is starting/);
  const cluster = new Cluster(['a', 'b']);
  administer(cluster.rig('b'), { kind: 'remove', node: 'a' });
  cluster.run(2);
  const late = administer(cluster.rig('a'), MAY);
  assert.is(late.status, 409);
  assert.match(late.body['error'], /was removed/);
});

test('a node that has reached no peer may rotate, since its key may be the problem', () => {
  const a = Cluster.unacquainted(['a', 'b']).rig('a');
  assert.match(a.node.unready!, /waiting for the first sync with a peer/);
  assert.is(administer(a, MAY).status, 200);
});

test('a second rotation waits until all live members have the first, and lists those missing', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.run(3);
  const a = cluster.rig('a');
  const allowed = administer(a, MAY);
  assert.equal([allowed.status, allowed.body], [200, { node: 'a' }]);
  rotate(a, renewed('a', 1));
  const { status, body } = administer(a, MAY);
  assert.is(status, 409);
  assert.match(body['error'], /current key yet: b at http:\/\/b, c at http:\/\/c$/);
  assert.is(body['code'], 'rotation_pending');
  cluster.run(3);
  assert.is(administer(a, MAY).status, 200);
});

test('a node whose database is older than its latest key waits for no peer', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(3);
  const a = cluster.rig('a');
  rotate(a, renewed('a', 1));
  assert.is(administer(a, MAY).status, 409);
  assert.is(administer(a, { ...MAY, later: renewed('a', 9) }).status, 200);
});

test('a rotation waits for a member that just joined, but not for an unresponsive one', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.run(3);
  const a = cluster.rig('a');
  administer(a, { kind: 'register', descriptor: descriptorOf('z') });
  assert.match(administer(a, MAY).body['error'], /z at http:\/\/z/);
  cluster.run(3);
  assert.is(administer(a, MAY).status, 200);
  cluster.stop('c');
  rotate(a, renewed('a', 1));
  cluster.run(3);
  assert.match(administer(a, MAY).body['error'], /c at http:\/\/c/, 'a few failed calls');
  cluster.run(3);
  assert.is(administer(a, MAY).status, 200);
});

test('a passive node waits for the peers that called it recently', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(3);
  const a = cluster.rig('a');
  a.submit({ kind: 'configure', policy: a.policy, peers: [] });
  cluster.run(3);
  cluster.split(['a'], ['b']);
  rotate(a, renewed('a', 1));
  assert.match(administer(a, MAY).body['error'], /b at http:\/\/b/);
  cluster.run(6);
  assert.is(administer(a, MAY).status, 200);
});

test('members receive the new key once, including those that were down', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.run(3);
  cluster.split(['a', 'b'], ['c']);
  const [a, b, c] = ['a', 'b', 'c'].map((name) => cluster.rig(name)) as [Rig, Rig, Rig];
  rotate(a, renewed('a', 1));
  cluster.run(3);
  assert.is(keyAt(b, 'a'), renewed('a', 1).kem);
  assert.is(keyAt(c, 'a'), descriptorOf('a').kem);
  cluster.heal();
  cluster.run(30);
  assert.is(keyAt(c, 'a'), renewed('a', 1).kem);
  assert.is(lines(a, /node KEM key rotated/), 1);
  for (const rig of [b, c]) assert.is(lines(rig, /peer rotated its KEM key/), 1);
  const client = Client.registered(c);
  cluster.run(2);
  assert.is(a.record('account', client.kid.split('/').at(-1)!).kind, 'account');
});

test('a rotated node is not mistaken for a clone, and its stale descriptors are ignored', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(3);
  const [a, b] = [cluster.rig('a'), cluster.rig('b')];
  rotate(a, renewed('a', 1));
  cluster.run(3);
  const written = b.record('node', 'a').dot;
  b.submit({ kind: 'handshake', url: null, descriptor: descriptorOf('a') });
  cluster.run(3);
  assert.equal(b.record('node', 'a').dot, written);
  assert.is(keyAt(b, 'a'), renewed('a', 1).kem);
});

test('a node restores its current key if another node writes an old one into its record', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(3);
  const [a, b] = [cluster.rig('a'), cluster.rig('b')];
  cluster.split(['a'], ['b']);
  rotate(a, renewed('a', 1));
  // Its clock is ahead, and the descriptor from the handshake is older.
  b.advance(10_000);
  b.submit({ kind: 'handshake', url: null, descriptor: { ...descriptorOf('a'), madeMs: 500 } });
  cluster.heal();
  cluster.run(30);
  for (const rig of [a, b]) {
    assert.match(JSON.stringify(rig.record('node', 'a').fields), renewed('a', 1).kem);
  }
  assert.is(keyAt(b, 'a'), renewed('a', 1).kem);
});

test.run();
