// Tests of what the cluster benchmark compares.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type ClusterPart, renderCluster, summarizeCluster } from './cluster-report.ts';

function part(
  name: ClusterPart['name'],
  certificates: number,
  failures: string[] = [],
): ClusterPart {
  const latenciesMs = Array.from({ length: certificates }, () => 10);
  const result = {
    elapsedMs: 1000,
    latenciesMs,
    requests: 7,
    requestMs: [1],
    failures,
  };
  const cpu = { serverCpuMs: certificates, clientCpuMs: certificates, othersCpuMs: 0 };
  return { name, nodes: name === 'one node' ? 1 : 3, result, ...cpu, peakBytes: 2 ** 20 };
}

const RESULT = {
  options: { nodes: 3, clients: 10, seconds: 4, rounds: 1 },
  isInMemory: false,
  parts: [part('one node', 100), part('cluster', 60)],
  replicationMs: [90, 20, 30],
  failures: [],
} as const;

test('a failure in any part is reported with its message', () => {
  const failures = ['cluster: HTTP 500'];
  assert.match(renderCluster({ ...RESULT, failures }), /1 FAILURES\n {2}cluster: HTTP 500/);
});

test('rounds of the same part are summarized by their median', () => {
  const rounds = [part('cluster', 10), part('cluster', 50), part('cluster', 20)];
  assert.equal(
    summarizeCluster(rounds).map(({ name, certsPerSecond }) => [name, certsPerSecond]),
    [['cluster', 20]],
  );
});

test('the cluster is compared with one node', () => {
  assert.match(renderCluster(RESULT), /through 3 nodes: 60\.0 % of one node's throughput/);
});

test("the report has any round's highest memory, and the median replication delay", () => {
  const parts = [...RESULT.parts, { ...part('cluster', 60), peakBytes: 234 * 2 ** 20 }];
  const text = renderCluster({ ...RESULT, parts });
  assert.match(text, /^cluster .* 234 /m);
  assert.match(text, /every node in a median of 30\.0 ms/);
});

test('clients that stay with one node are compared with those that do not', () => {
  const parts = [...RESULT.parts, { ...part('cluster, sticky', 60), serverCpuMs: 45 }];
  assert.match(renderCluster({ ...RESULT, parts }), /sticky clients: 0\.75 of the CPU time/);
});

test('another build is compared by server cost per certificate', () => {
  const former = part('cluster before', 60);
  const parts = [...RESULT.parts, { ...former, serverCpuMs: 2 * former.serverCpuMs }];
  assert.match(
    renderCluster({ ...RESULT, parts }),
    /CPU time in the cluster: 0\.50 times that of the other checkout/,
  );
});

test('another build is compared by peak memory, within 80 columns', () => {
  const parts = [...RESULT.parts, { ...part('one node before', 100), peakBytes: 2 ** 21 }];
  const text = renderCluster({ ...RESULT, parts });
  assert.match(text, 'Peak memory on one node: 0.50 times');
  assert.not.match(text, /.{81}/);
});

test.run();
