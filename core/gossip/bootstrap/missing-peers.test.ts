import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { statusLifetimeMs } from '../../features/acme/certificates/crl.ts';
import { Cluster, urlOf } from '../../testing/cluster.ts';

/** Nodes `a` and `b` have waited in vain for `old`. */
function founded(): Cluster {
  const cluster = Cluster.unacquainted(['a', 'b', 'old']);
  cluster.stop('old');
  cluster.run(5);
  return cluster;
}

function assertMissing(cluster: Cluster, name: string, isMissing: boolean): void {
  const { node, policy } = cluster.rig(name);
  const [ca] = policy.cas;
  assert.ok(node.ready);
  assert.equal(node.context.gossip!.missingPeers, isMissing ? [urlOf('old')] : []);
  assert.is(statusLifetimeMs(node.context, ca), isMissing ? 600_000 : ca.crlNextUpdateMs);
}

function restart(cluster: Cluster, name: string): void {
  const { database, metadata } = cluster.rig(name);
  cluster.restart(name, { database, metadata });
  cluster.run(5);
}

test('a peer is missing until it answers, across restarts', () => {
  const cluster = founded();
  assertMissing(cluster, 'a', true);
  restart(cluster, 'a');
  assertMissing(cluster, 'a', true);
  cluster.restart('old', {});
  cluster.run(2);
  for (const name of ['a', 'b', 'old']) assertMissing(cluster, name, false);
  cluster.stop('old');
  restart(cluster, 'a');
  assertMissing(cluster, 'a', false);
});

test('a node that copies from the founders misses the peer too', () => {
  const cluster = founded();
  cluster.add('late', urlOf('late'));
  cluster.run(1);
  assertMissing(cluster, 'late', true);
});

test('a peer is no longer missing once it is not listed', () => {
  const cluster = founded();
  const rig = cluster.rig('a');
  rig.submit({ kind: 'configure', policy: rig.policy, peers: [urlOf('b')] });
  assertMissing(cluster, 'a', false);
  assertMissing(cluster, 'b', true);
});

test('a peer that is listed after the cluster was founded is not missing', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.peers.set('a', ['b', 'old'].map(urlOf));
  restart(cluster, 'a');
  assertMissing(cluster, 'a', false);
});

test.run();
