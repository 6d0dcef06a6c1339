// When feature gates open for the first time, and that only an older node closes them again.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { descriptorOf } from '../../testing/cluster.ts';
import { fullUrl, NamedHosts } from '../../testing/named-hosts.ts';

/** `open`, or what the node's gate waits for. */
function gate(cluster: NamedHosts, node: string): 'open' | readonly string[] {
  const { enabled, waitsFor } = cluster.status(node).features[0]!;
  return enabled ? 'open' : waitsFor;
}

test('a URL that has never answered blocks the first opening, even after a restart', () => {
  const cluster = new NamedHosts();
  cluster.install('a', ['b', 'c']);
  cluster.install('b', ['a', 'c']);
  cluster.run(4);
  cluster.reboot('a');
  cluster.run(4);
  assert.equal(gate(cluster, 'a'), [fullUrl('c')]);
  cluster.install('c', ['a', 'b']);
  cluster.run(4);
  assert.is(gate(cluster, 'a'), 'open');
});

test('a member that has announced nothing blocks the first opening', () => {
  const cluster = new NamedHosts();
  cluster.install('a', ['b']);
  cluster.rig('a').administer({ kind: 'register', descriptor: descriptorOf('z') });
  cluster.install('b', ['a']);
  cluster.run(4);
  assert.equal([gate(cluster, 'a'), gate(cluster, 'b')], [['z'], ['z']]);
});

test('a removed node does not block the first opening, although its URL is still listed', () => {
  const cluster = new NamedHosts();
  cluster.protocols.set('b', 0);
  cluster.install('a', ['b']);
  cluster.install('b', ['a']);
  cluster.run(4);
  assert.equal(gate(cluster, 'a'), ['b']);
  cluster.stop('b');
  cluster.run(2);
  cluster.rig('a').administer({ kind: 'remove', node: 'b' });
  assert.is(gate(cluster, 'a'), 'open');
});

test('a gate stays open on a node that restarts while its peer is down, ready or not', () => {
  const cluster = new NamedHosts('a', 'b');
  cluster.stop('b');
  cluster.reboot('a');
  assert.equal([cluster.status('a').ready, gate(cluster, 'a')], [false, 'open']);
  cluster.run(4);
  assert.equal([cluster.status('a').ready, gate(cluster, 'a')], [true, 'open']);
});

test('a gate stays open while a node is added: listed first, then started', () => {
  const cluster = new NamedHosts('a', 'b');
  cluster.reload('a', ['b', 'c']);
  cluster.reload('b', ['a', 'c']);
  cluster.reboot('b');
  cluster.run(4);
  assert.equal([gate(cluster, 'a'), gate(cluster, 'b')], ['open', 'open']);
  cluster.rig('a').submit({ kind: 'handshake', url: null, descriptor: descriptorOf('c') });
  cluster.run(2);
  assert.is(cluster.status('b').members.length, 2, 'the new node has not announced its version');
  assert.equal([gate(cluster, 'a'), gate(cluster, 'b')], ['open', 'open']);
});

test('a new node finds the gate open, although a member is down and a URL has never answered', () => {
  const cluster = new NamedHosts('a', 'b');
  cluster.stop('b');
  cluster.install('c', ['a', 'b', 'd']);
  assert.equal(gate(cluster, 'c'), ['a', 'b', 'd'].map(fullUrl));
  cluster.run(2);
  assert.is(gate(cluster, 'c'), 'open');
});

test('an older node that joins closes the gate, even on a node that it never reaches', () => {
  const cluster = new NamedHosts('a', 'b');
  cluster.cut('b', 'c');
  cluster.protocols.set('c', 0);
  cluster.install('c', ['a']);
  cluster.run(3);
  cluster.stop('c');
  cluster.reboot('b');
  cluster.run(3);
  assert.equal([gate(cluster, 'a'), gate(cluster, 'b')], [['c'], ['c']]);
});

test('a downgrade closes the gate across restarts, until the node is upgraded again', () => {
  const cluster = new NamedHosts('a', 'b');
  cluster.reboot('b', 0);
  cluster.run(3);
  cluster.reboot('a');
  assert.equal(gate(cluster, 'a'), ['b']);
  cluster.reboot('b');
  cluster.run(3);
  assert.is(gate(cluster, 'a'), 'open');
});

test.run();
