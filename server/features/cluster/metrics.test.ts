import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { PROTOCOL } from '../../../core/gossip/versions/protocol.ts';
import { Cluster } from '../../../core/testing/cluster.ts';
import { createMetrics } from '../../../io/metrics.ts';
import { showPeers } from './metrics.ts';

function restart(cluster: Cluster, node: string): void {
  const { database, metadata } = cluster.rig(node);
  cluster.restart(node, { database, metadata });
}

/** The value that node a reports for b. */
function reachable(cluster: Cluster): string | undefined {
  const metrics = createMetrics();
  showPeers(metrics, cluster.rig('a').node.context.gossip!);
  return /^akamu_gossip_peer_reachable\{peer="b"\} (.*)$/m.exec(metrics.render())?.[1];
}

test('a peer is reachable once a sync has succeeded, and until one fails', () => {
  const cluster = new Cluster(['a', 'b']);
  restart(cluster, 'a');
  assert.is(reachable(cluster), undefined);
  cluster.run(3);
  assert.is(reachable(cluster), '1');
  cluster.stop('b');
  cluster.run(3);
  assert.is(reachable(cluster), '0');
});

test('a peer that speaks another protocol is not reachable', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.protocols.set('b', PROTOCOL + 1);
  restart(cluster, 'b');
  cluster.run(3);
  assert.is(reachable(cluster), '0');
});

test('a peer whose response is invalid is not reachable', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.rig('a').submit({ kind: 'sync-response', from: 'b', page: { protocol: PROTOCOL } });
  assert.is(reachable(cluster), '0');
});

test.run();
