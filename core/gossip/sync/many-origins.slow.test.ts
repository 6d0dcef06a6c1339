// Every start adds an origin, and earlier releases stopped replicating at 16,384.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client } from '../../testing/client.ts';
import { Cluster, urlOf } from '../../testing/cluster.ts';

const STARTS = 17_000;

test('a cluster whose vectors have 17,000 entries replicates, and a new node joins it', () => {
  const cluster = new Cluster(['a', 'b']);
  for (const node of ['a', 'b']) {
    const { database, metadata } = cluster.rig(node);
    // Only `a` knows the last starts, because `b` rejected its deltas from then on.
    for (let start = 0; start < (node === 'a' ? STARTS : 16_380); start++)
      metadata.set(`replica/seen/a.past-${start}`, '1');
    cluster.restart(node, { database, metadata });
  }
  cluster.add('c', urlOf('c'));
  cluster.run(4);
  const id = Client.registered(cluster.rig('a')).kid.split('/').at(-1)!;
  cluster.run(2);
  for (const rig of cluster.rigs.values()) {
    assert.ok(rig.node.ready);
    assert.ok(rig.record('account', id));
    assert.ok(rig.node.gauges.origins > STARTS);
  }
});

test.run();
