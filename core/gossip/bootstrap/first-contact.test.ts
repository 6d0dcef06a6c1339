// A node is ready once it has logged "first-contact merge complete".

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Cluster } from '../../testing/cluster.ts';
import type { Rig } from '../../testing/rig.ts';

function hasLogged({ logs }: Rig): boolean {
  return logs.some(({ message }) => message === 'first-contact merge complete');
}

/** Milliseconds until node `a` logs the line. It must be ready exactly from then on. */
function msUntilLogged(cluster: Cluster): number {
  const rig = cluster.rig('a');
  for (let ms = 0; ms < 5000; ms += 10) {
    assert.is(rig.node.ready, hasLogged(rig), `after ${ms} ms`);
    if (hasLogged(rig)) return ms;
    cluster.pass(10);
  }
  return Number.POSITIVE_INFINITY;
}

test('a new cluster whose nodes are all up is ready after its first round', () => {
  assert.ok(msUntilLogged(Cluster.unacquainted(['a', 'b', 'c'])) < 1000);
});

test('the log line waits for a peer that starts late', () => {
  const cluster = Cluster.unacquainted(['a', 'b', 'c']);
  cluster.stop('c');
  cluster.pass(1500);
  assert.not(cluster.rig('a').node.ready);
  cluster.restart('c', {});
  assert.ok(msUntilLogged(cluster) < 500);
});

test('a cluster that is founded without a peer serves, but does not log the line', () => {
  const cluster = Cluster.unacquainted(['a', 'b', 'c']);
  cluster.stop('c');
  cluster.run(5);
  const rig = cluster.rig('a');
  assert.equal([rig.node.ready, hasLogged(rig)], [true, false]);
  cluster.restart('c', {});
  cluster.run(2);
  assert.ok(hasLogged(rig));
});

test('a new node is not ready while all its peers are down', () => {
  const cluster = Cluster.unacquainted(['a', 'b', 'c']);
  cluster.stop('b');
  cluster.stop('c');
  assert.is(msUntilLogged(cluster), Number.POSITIVE_INFINITY);
});

test.run();
