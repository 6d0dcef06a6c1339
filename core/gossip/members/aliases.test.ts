// Nodes that are listed under URLs other than the ones they advertise.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { last } from '../../crdt/lattice.ts';
import { LIMITS } from '../../lib/limits.ts';
import { SCHEMA } from '../../modules.ts';
import { descriptorOf, urlOf } from '../../testing/cluster.ts';
import { fullUrl, NamedHosts } from '../../testing/named-hosts.ts';
import { Aliases } from './aliases.ts';

function members(cluster: NamedHosts, node: string): readonly string[] {
  return cluster.status(node).members.map(({ url, reachable }) => `${url} ${reachable}`);
}

/** The URLs that this process has sent syncs to. */
function called(cluster: NamedHosts, node: string): readonly string[] {
  const { effects } = cluster.rig(node);
  return [
    ...new Set(effects.flatMap((each) => (each.kind === 'send-sync' ? each.url : []))),
  ].sort();
}

/** From now on, the node gets the responses of this peer only through the peer's own calls. */
function reverseSyncs(cluster: NamedHosts, node: string, peer: string): void {
  const rig = cluster.rig(node);
  const submit = rig.submit.bind(rig);
  rig.submit = (input) => {
    const isReversed = input.kind === 'sync-response' && input.from === peer;
    return submit(isReversed ? { ...input, isReversed } : input);
  };
}

test('a restarted node knows which configured URL belongs to a member that is down', () => {
  const cluster = new NamedHosts('a', 'b');
  const before = cluster.rig('a').database.get('node/a');
  cluster.stop('b');
  cluster.reboot('a');
  cluster.run(20);
  assert.equal(cluster.status('a').strangers, []);
  assert.equal(called(cluster, 'a'), [fullUrl('b')]);
  assert.not(cluster.rig('a').logs.some(({ message }) => message.startsWith('no KEM key')));
  assert.equal(cluster.rig('a').database.get('node/a'), before, 'a restart writes nothing');
});

test('a node reaches members that it does not list at the URLs that others use, and remembers them', () => {
  const cluster = new NamedHosts('a', 'b');
  cluster.reload('a', ['b', 'c']);
  cluster.install('c', ['a']);
  cluster.run(4);
  assert.equal(members(cluster, 'c'), [`${fullUrl('a')} true`, `${fullUrl('b')} true`]);
  assert.equal(members(cluster, 'b'), [`${fullUrl('a')} true`, `${fullUrl('c')} true`]);
  cluster.reboot('c');
  cluster.run(2);
  assert.equal(called(cluster, 'c'), [fullUrl('a'), fullUrl('b')]);
});

test('a node learns the URL at which its peers reach it', () => {
  const cluster = new NamedHosts('a', 'b');
  cluster.run(2);
  assert.equal(cluster.status('a').aliases, { a: [fullUrl('a')], b: [] });
});

test('a member is also looked for while its syncs succeed in reverse', () => {
  const cluster = new NamedHosts('a', 'b');
  cluster.install('c', ['a']);
  // Syncs to the short name reach it, but only through its own calls.
  cluster.routes.set(urlOf('b'), () => 'b');
  reverseSyncs(cluster, 'c', 'b');
  cluster.run(4);
  assert.is(cluster.status('c').members[1]!.url, fullUrl('b'));
});

test('a configured URL is checked again while syncs succeed in reverse, at most every five seconds', () => {
  const cluster = new NamedHosts('a', 'b');
  const rig = cluster.rig('a');
  const handshakes = () =>
    rig.effects.filter((each) => each.kind === 'send-handshake' && each.url === fullUrl('b'))
      .length;
  const before = handshakes();
  const startMs = rig.now.monoMs;
  reverseSyncs(cluster, 'a', 'b');
  cluster.run(20);
  assert.ok(handshakes() > before);
  assert.ok(handshakes() - before <= Math.ceil((rig.now.monoMs - startMs) / LIMITS.directSyncMs));
});

test('an advertised URL that works is preferred to the one that others use', () => {
  const cluster = new NamedHosts('a', 'b');
  cluster.routes.delete(urlOf('b'));
  cluster.install('c', ['a']);
  cluster.run(4);
  assert.equal(called(cluster, 'c'), [fullUrl('a'), urlOf('b')]);
});

test('a new node learns from its peers which configured URL belongs to a member that is down', () => {
  const cluster = new NamedHosts('a', 'b');
  cluster.stop('b');
  cluster.install('c', ['a', 'b', 'd']);
  cluster.run(4);
  assert.equal(cluster.status('c').strangers, [fullUrl('d')]);
});

test('a member that moves is called at its new URL, although the old one is still listed', () => {
  const cluster = new NamedHosts('a', 'b');
  const { database, metadata } = cluster.rig('b');
  cluster.routes.set(fullUrl('b'), () => 'nobody');
  cluster.routes.set(urlOf('elsewhere'), () => 'b');
  cluster.add('b', urlOf('elsewhere'));
  cluster.restart('b', { database, metadata });
  cluster.run(4);
  assert.equal(members(cluster, 'a'), [`${urlOf('elsewhere')} true`]);
  cluster.reboot('a');
  cluster.run(2);
  assert.equal(called(cluster, 'a'), [urlOf('elsewhere')]);
});

test('a member that answers at a newly listed URL is no longer called at the old one', () => {
  const cluster = new NamedHosts('a', 'b');
  cluster.routes.set(fullUrl('b'), () => 'nobody');
  cluster.routes.set(fullUrl('renamed'), () => 'b');
  cluster.peers.set('a', ['b', 'renamed'].map(fullUrl));
  cluster.reboot('a');
  cluster.run(4);
  assert.equal(members(cluster, 'a'), [`${fullUrl('renamed')} true`]);
});

test('a node that was rebuilt while its peer was down replaces its old identity', () => {
  const cluster = new NamedHosts('a', 'b', 'c');
  cluster.stop('b');
  cluster.stop('c');
  cluster.reboot('a');
  cluster.install('b2', ['a'], 'b');
  cluster.run(12);
  assert.equal(cluster.status('a').replaced, { b: 'b2' });
});

test('malformed aliases are ignored', () => {
  const aliases = new Aliases();
  aliases.observe('a', last(undefined, 'at', 7));
  aliases.observe('c', last(undefined, 'at', [7, [], ['b', 'ftp://b'], ['b', 'http://b.test']]));
  assert.equal(aliases.reported('b'), ['http://b.test']);
});

test('the longest aliases of the largest cluster do not make the record invalid', () => {
  const cluster = new NamedHosts('a', 'b');
  const rig = cluster.rig('a');
  const urls = Array.from({ length: LIMITS.members - 1 }, (_, index) => {
    return `http://${index}.`.padEnd(LIMITS.nodeUrlLength, 'x');
  });
  rig.submit({ kind: 'configure', policy: rig.policy, peers: urls });
  for (const [index, url] of urls.entries())
    rig.submit({ kind: 'handshake', url, descriptor: descriptorOf(`n${index}`) });
  rig.advance(2000);
  const { kind, id, fields } = rig.record('node', 'a');
  assert.match(JSON.stringify(fields['aliases']), urls.at(-1)!);
  assert.is(SCHEMA.malformed(kind, id, fields), undefined);
});

test.run();
