// The findings about the cluster.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DUPLICATE_REASON } from '../../../core/gossip/members/duplicates.ts';
import { clusterFindings, replicaFindings } from './checks.ts';
import { healthOf } from './console/health.ts';
import type { ClusterStatus, MemberStatus } from './schemas.ts';
import { NODE_A, PEER_B } from './testing/status.ts';

const withPeer = (change: Partial<MemberStatus>) => ({ members: [{ ...PEER_B, ...change }] });
const findingsOf = (change: object) =>
  clusterFindings({ ...NODE_A, members: [PEER_B], ...change } as ClusterStatus);

test('each problem of the cluster is one finding with a next step', () => {
  const causes = {
    'node-unreachable': withPeer({ reachable: false }),
    'peer-never-reached': { strangers: ['http://c'] },
    'peer-unconfirmed': withPeer({ syncOverdue: true }),
    'one-way-link': withPeer({ blocked: 'incoming' }),
    'own-url-broken': { reasons: { [NODE_A.url]: 'another node responds' } },
    'data-differs': withPeer({ digest: 'different' }),
    'clock-skew': withPeer({ clockSkewSecs: 60 }),
    'settings-differ': { settingsDrift: [{ setting: 'base_url', nodes: [{ node: 'B' }] }] },
  };
  for (const [expected, cause] of Object.entries(causes))
    assert.equal(
      findingsOf(cause).map(({ code, fix }) => [code, fix !== '']),
      [[expected, true]],
    );
  assert.equal(findingsOf({}), []);
});

test('an unreachable node is called by its name, and removed by its ID', () => {
  const { alertId, message, command } = findingsOf(withPeer({ reachable: false }))[0]!;
  assert.equal(
    [alertId, message, command],
    ['member/B', 'Node beta is unreachable', 'akamu node remove B'],
  );
});

test('peers do not advise removing a node that has yielded to a copy', () => {
  const reasons = { [PEER_B.url]: `the peer returned HTTP 503: not ready: ${DUPLICATE_REASON}` };
  const { fix, command } = findingsOf({ ...withPeer({ reachable: false }), reasons })[0]!;
  assert.match(fix, 'run only one copy');
  assert.is(command, undefined);
});

test('a duplicate node and incomplete data are findings', () => {
  const healthy = {
    duplicateUrl: undefined,
    servesIncompleteData: () => false,
    missingPeers: () => [],
  };
  const codes = (change: object) =>
    replicaFindings('a', { ...healthy, ...change }).map(({ code }) => code);
  assert.equal(codes({ duplicateUrl: 'http://b' }), ['duplicate-node']);
  assert.equal(codes({ servesIncompleteData: () => true }), ['data-incomplete']);
  assert.equal(codes({ missingPeers: () => ['http://b'] }), ['data-incomplete']);
  assert.equal(codes({}), []);
});

test('a node that waits for its data does not advise removing its peers', () => {
  const waiting = { ready: false, reason: 'waiting', awaitsData: true, source: null };
  const change = { ...waiting, ...withPeer({ reachable: false }) };
  assert.not.match(JSON.stringify(findingsOf(change)), 'node remove');
  const { problems } = healthOf({ ...NODE_A, ...change } as ClusterStatus);
  assert.equal(
    problems.map(({ command }) => command),
    ['akamu node stop-waiting', undefined],
  );
});

test('a duplicate or removed node does not advise removing its peers', () => {
  for (const [cause, advice] of [
    [{ reason: DUPLICATE_REASON }, 'stop the other copy'],
    [{ removed: [NODE_A.node] }, 'to rejoin'],
  ] as const) {
    const status = { ...NODE_A, ...withPeer({ reachable: false }), ready: false, ...cause };
    const { problems } = healthOf(status);
    assert.equal(
      problems.map(({ code }) => code),
      ['not-ready'],
    );
    assert.match(problems[0]!.fix!, advice);
  }
});

test.run();
