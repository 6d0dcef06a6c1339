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

test('a new cluster with one peer down is ready after its first round', () => {
  const cluster = Cluster.unacquainted(['a', 'b', 'c']);
  cluster.stop('c');
  assert.ok(msUntilLogged(cluster) < 1000);
});

test('the log line waits for readiness while the call to another peer is still in flight', () => {
  const cluster = Cluster.unacquainted(['a', 'b', 'c']);
  cluster.drops = (from, to) => from === 'c' || to === 'c';
  const ms = msUntilLogged(cluster);
  assert.ok(ms >= 2000 && ms < 3000, `two intervals, not ${ms} ms`);
});

test('a new node is not ready while all its peers are down', () => {
  const cluster = Cluster.unacquainted(['a', 'b', 'c']);
  cluster.stop('b');
  cluster.stop('c');
  assert.is(msUntilLogged(cluster), Number.POSITIVE_INFINITY);
});

test.run();
