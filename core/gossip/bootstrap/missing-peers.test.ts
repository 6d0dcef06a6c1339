import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { statusLifetimeMs } from '../../features/acme/certificates/crl.ts';
import { Cluster, urlOf } from '../../testing/cluster.ts';
import { readMissingPeers } from './missing-peers.ts';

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

test('a node that copies from the founders misses the peer too, although it does not list it', () => {
  const cluster = founded();
  cluster.peers.set('late', [urlOf('a')]);
  cluster.add('late', urlOf('late'));
  cluster.run(1);
  assertMissing(cluster, 'late', true);
});

test('a node that copies from the founders keeps missing a peer that it lists', () => {
  const cluster = founded();
  cluster.add('late', urlOf('late'));
  cluster.run(1);
  for (const name of 'ab') {
    const rig = cluster.rig(name);
    rig.submit({ kind: 'configure', policy: rig.policy, peers: [urlOf('late')] });
  }
  cluster.run(2);
  assertMissing(cluster, 'late', true);
});

test('a founder that has lost its disk withdraws what it announced before', () => {
  const cluster = founded();
  cluster.stop('a');
  cluster.restart('old', {});
  cluster.run(5);
  const announced = () => readMissingPeers(cluster.rig('b').database.get('node/a')!);
  assert.equal(announced(), [urlOf('old')]);
  cluster.cut('a', 'b');
  cluster.restart('a', {});
  cluster.run(5);
  cluster.heal();
  cluster.run(25);
  assert.equal(announced(), []);
});

test('a peer is no longer missing once no founder lists it', () => {
  const cluster = founded();
  for (const [name, other] of ['ab', 'ba']) {
    assertMissing(cluster, 'a', true);
    const rig = cluster.rig(name!);
    rig.submit({ kind: 'configure', policy: rig.policy, peers: [urlOf(other!)] });
    cluster.run(1);
  }
  for (const name of 'ab') assertMissing(cluster, name, false);
});

test('neither an invited node nor a new one that meets it founds a cluster', () => {
  const cluster = Cluster.unacquainted(['old']);
  cluster.stop('old');
  cluster.invited.add('a');
  cluster.peers.set('a', ['old', 'b'].map(urlOf));
  cluster.peers.set('b', [urlOf('a')]);
  for (const name of 'ab') cluster.add(name, urlOf(name));
  cluster.run(10);
  for (const name of 'ab')
    assert.is(cluster.rig(name).node.unready, "waiting for a peer with the cluster's data");
  cluster.restart('old', {});
  cluster.run(25);
  for (const name of 'ab') assertMissing(cluster, name, false);
});

test('a peer that is listed after the cluster was founded is not missing', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.peers.set('a', ['b', 'old'].map(urlOf));
  restart(cluster, 'a');
  assertMissing(cluster, 'a', false);
});

test.run();
