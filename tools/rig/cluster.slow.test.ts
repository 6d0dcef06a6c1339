// Tests of what a test may assume about a cluster that has just started.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { TestCluster } from './cluster.ts';
import { statusOf } from './cluster-status.ts';
import { openTestbed } from './testbed.ts';

test('all nodes can call each other once the cluster has started, even over slow links', async () => {
  const testbed = await openTestbed();
  let cluster: TestCluster | undefined;
  try {
    const databases = ['sqlite', 'sqlite', 'sqlite'] as const;
    cluster = await TestCluster.start({ ...testbed, databases, roundTripMs: 600 });
    for (const status of await Promise.all(cluster.nodes.map(statusOf))) {
      const reachable = status?.members.map((member) => member.reachable);
      assert.equal(reachable, [true, true]);
    }
  } finally {
    await cluster?.close();
    testbed.close();
  }
});

test.run();
