// The voters follow the members at once, however long the checkpoint interval is.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Cluster } from '../../testing/cluster.ts';
import type { LogStatus } from './status.ts';
import { LOG } from './testing/logged.ts';

const HOURLY = { ...LOG, intervalMs: 3_600_000 };

function formed(): Cluster {
  const cluster = new Cluster(['a', 'b', 'c'], { policy: { log: HOURLY } }, undefined, true);
  cluster.run(10);
  return cluster;
}

function status(cluster: Cluster, node: string): LogStatus {
  return JSON.parse(String(cluster.rig(node).administer({ kind: 'log-status' })!.body));
}

function voting(cluster: Cluster, node: string): string {
  return status(cluster, node)
    .voters.map((voter) => (voter.votes ? voter.node : '-'))
    .join('');
}

for (const [first, second, last] of ['cba', 'abc', 'bac'].map((order) => [...order])) {
  test(`the log survives removing ${first} and then ${second}`, () => {
    const cluster = formed();
    assert.is(voting(cluster, last!), 'abc');
    for (const node of [first!, second!]) {
      cluster.stop(node);
      assert.equal(status(cluster, last!).requiredVoters, []);
      cluster.rig(last!).administer({ kind: 'remove', node });
      cluster.run(4);
    }
    assert.is(voting(cluster, last!), last);
  });
}

test('a voter is required until the log has dropped the one that was removed before', () => {
  const cluster = formed();
  cluster.stop('b');
  cluster.stop('c');
  cluster.rig('a').administer({ kind: 'remove', node: 'c' });
  cluster.run(4);
  assert.equal(status(cluster, 'a').requiredVoters, ['a', 'b']);
  cluster.rig('a').administer({ kind: 'remove', node: 'b' });
  assert.equal(status(cluster, 'a').requiredVoters, [], 'the log has already ended');
});

test('a voter that has lost its votes recovers them right after it has caught up', () => {
  const cluster = formed();
  cluster.restart('a', { policy: { log: { ...HOURLY, voteFile: cluster.rig('a').voteFile! } } });
  cluster.run(15);
  assert.is(voting(cluster, 'a'), 'abc');
});

test.run();
