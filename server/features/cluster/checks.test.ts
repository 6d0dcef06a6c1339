// The findings about the cluster.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DUPLICATE_REASON } from '../../../core/gossip/members/duplicates.ts';
import { Slots } from '../../node/slots.ts';
import { readConfig } from '../../testing/config.ts';
import { clusterFindings, replicaFindings } from './checks.ts';
import { healthOf } from './console/health.ts';
import type { ClusterStatus, MemberStatus } from './schemas.ts';
import { fullStatus } from './status.ts';
import { NODE_A, PEER_B } from './testing/status.ts';

const withPeer = (change: Partial<MemberStatus>) => ({ members: [{ ...PEER_B, ...change }] });
const findingsOf = (change: object) =>
  clusterFindings({ ...NODE_A, members: [PEER_B], ...change } as ClusterStatus);

test('each problem of the cluster is one finding with a next step', () => {
  const causes = {
    'node-unreachable': withPeer({ reachable: false }),
    'peer-never-reached': { strangers: ['http://c'] },
    'peer-name-shared': { members: [], sharedNames: ['http://ca'] },
    'peer-unconfirmed': withPeer({ syncOverdue: true }),
    'one-way-link': withPeer({ blocked: 'incoming' }),
    'own-url-broken': { reasons: { [NODE_A.url]: 'another node responds' } },
    'strict-without-peer': { members: [], needsPeer: true },
    'data-differs': withPeer({ digest: 'different' }),
    'clock-skew': withPeer({ clockSkewSecs: 60 }),
    'settings-differ': {
      settingsDrift: [
        { setting: 'base_url', compared: 'value', nodes: [{ node: 'B' }], groups: [] },
      ],
    },
  };
  for (const [expected, cause] of Object.entries(causes))
    assert.equal(
      findingsOf(cause).map(({ code, fix }) => [code, fix !== '']),
      [[expected, true]],
    );
  assert.equal(findingsOf({}), []);
});

test('a one-way link does not hide data that differs', () => {
  const change = withPeer({ reachable: false, blocked: 'outgoing', digest: 'different' });
  assert.is(findingsOf(change)[0]!.code, 'data-differs');
});

test('a node with an outdated secret is told that, and does not blame its peers', () => {
  const waiting = { ready: false, awaitsData: true, strangers: ['http://c'] };
  const secretRefusedBy = ['http://c', withPeer({}).members![0]!.url];
  const oneWay = withPeer({ reachable: false, blocked: 'outgoing' });
  for (const change of [waiting, oneWay, withPeer({ reachable: null })]) {
    const { problems } = healthOf({ ...NODE_A, ...change, secretRefusedBy });
    assert.equal(
      problems.map(({ code, subject, command }) => [code, subject, command]),
      [['secret-outdated', 'A', undefined]],
    );
  }
});

test('a peer with another protocol is reported as older or newer, with the node to upgrade', () => {
  for (const [otherProtocol, age, older] of [
    [0, 'an older', 'that node'],
    [4, 'an older', 'that node'],
    [6, 'a newer', 'this node'],
  ] as const) {
    const [finding, ...others] = findingsOf({
      protocol: 5,
      ...withPeer({ reachable: false, otherProtocol }),
    });
    assert.equal(
      [finding!.code, finding!.subject, finding!.command, others],
      ['node-unreachable', 'B', undefined, []],
    );
    assert.match(finding!.details![0]!, `runs ${age} release, which cannot sync with this node`);
    assert.is(finding!.message, 'Node beta speaks another protocol');
    assert.match(finding!.fix, `upgrade ${older}`);
    assert.not.match(finding!.fix, 'remove');
  }
});

test('a new node that refuses its peer is not told to stop waiting for the data', () => {
  const waiting = { ready: false, awaitsData: true, missingPeers: [PEER_B.url] };
  const commands = (peer: Partial<MemberStatus>) =>
    healthOf({ ...NODE_A, ...waiting, ...withPeer(peer) }).problems.flatMap(
      ({ command }) => command ?? [],
    );
  assert.equal(commands({ reachable: false }), ['akamu node stop-waiting']);
  assert.equal(commands({ reachable: false, otherProtocol: 6 }), []);
});

const NO_STORE = { reader: undefined, slots: new Slots() };

function clusterWith(calls: object): never {
  return { calls, describeDrift: async () => [], findSharedNames: async () => [] } as never;
}

test('a member with an outdated secret is reported only while it does not sync', async () => {
  const change = withPeer({ hasOutdatedSecret: true, reachable: false, blocked: 'outgoing' });
  assert.equal(
    findingsOf(change).map(({ code, subject, command }) => [code, subject, command]),
    [['secret-outdated', 'B', undefined]],
  );
  const read = readConfig('[gossip]', 'test');
  assert.ok(read.ok);
  const calls = {
    skewSecs: new Map(),
    reasons: new Map(),
    hasCopy: () => false,
    refusesSecret: () => false,
    hasOutdatedSecret: () => true,
  };
  const codesOf = async (peer: Partial<MemberStatus>) => {
    const status = { ...NODE_A, ...withPeer(peer) };
    const full = await fullStatus(status as never, clusterWith(calls), read.config, NO_STORE);
    return clusterFindings(full).map(({ code }) => code);
  };
  assert.equal(await codesOf({}), []);
  assert.equal(await codesOf({ reachable: false }), ['secret-outdated']);
  assert.equal(await codesOf({ lastExchangeMs: 86_400_000 }), ['secret-outdated']);
});

test("an error at this node's URL counts as its own only if another node responds there", async () => {
  const read = readConfig('[gossip]', 'test');
  assert.ok(read.ok);
  const codesOf = async (change: object, isOwnUrlTaken = false) => {
    const calls = {
      skewSecs: new Map(),
      reasons: new Map([[NODE_A.url, 'an error']]),
      isOwnUrlTaken,
      hasCopy: () => false,
      refusesSecret: () => false,
      hasOutdatedSecret: () => false,
    };
    const status = { ...NODE_A, members: [PEER_B], ...change };
    const full = await fullStatus(status as never, clusterWith(calls), read.config, NO_STORE);
    return clusterFindings(full).map(({ code }) => code);
  };
  const formerSelf = withPeer({ url: NODE_A.url, reachable: false });
  assert.equal(await codesOf(formerSelf), ['node-unreachable']);
  assert.equal(
    await codesOf({ strangers: [NODE_A.url] }),
    [],
    'a shared list of peers must be quiet',
  );
  assert.equal(await codesOf({}, true), ['own-url-broken']);
});

test("one peer's refusal does not hide the outage of another", () => {
  const change = { ...withPeer({ reachable: false }), secretRefusedBy: ['http://c'] };
  assert.equal(
    findingsOf(change).map(({ code }) => code),
    ['secret-outdated', 'node-unreachable'],
  );
});

test('a removed node is told to rejoin, whatever its secret', () => {
  const status = { ...NODE_A, ready: false, removed: ['A'], secretRefusedBy: ['http://b'] };
  assert.is(healthOf(status).problems[0]!.command, 'akamu node rejoin');
});

test('an unreachable node is called and removed by its name', () => {
  const { alertId, message, command } = findingsOf(withPeer({ reachable: false }))[0]!;
  assert.equal(
    [alertId, message, command],
    ['member/B', 'Node beta is unreachable', 'akamu node remove beta'],
  );
});

test('a peer that has not responded since the start is not taken for a new one', () => {
  const change = withPeer({ reachable: null, lastExchangeMs: null });
  const { nodes, problems } = healthOf({ ...NODE_A, ...change });
  assert.is(nodes[1]!.text, 'no contact since start');
  assert.match(problems[0]!.text, 'has been unreachable since this node started');
});

test('a node whose name is ambiguous is removed by its ID', () => {
  const change = { ...withPeer({ reachable: false }), names: { A: 'A', B: 'B' } };
  assert.is(findingsOf(change)[0]!.command, 'akamu node remove B');
});

test('every node blames the one whose setting differs from the majority, and shows the values', () => {
  const groups = [
    { nodes: ['B', 'C'], value: ['90'] },
    { nodes: ['A'], value: ['7'] },
  ];
  const seenFrom = (node: string, ...differing: readonly string[]) => {
    const others = ['A', 'B', 'C'].filter((each) => each !== node);
    const members = others.map((each) => ({ ...PEER_B, node: each }));
    const nodes = differing.map((each) => ({ node: each, url: '' }));
    const status = {
      ...NODE_A,
      node,
      members,
      settingsDrift: [{ setting: 'x', compared: 'value' as const, nodes, groups }],
    };
    const { message, details } = clusterFindings(status)[0]!;
    const odd = healthOf(status).nodes.filter(({ text }) => text === 'settings differ');
    return [message, details, odd.map(({ name }) => name)];
  };
  assert.equal(seenFrom('A', 'B', 'C'), [
    'x on alpha (this node) differs from the rest of the cluster',
    ['On alpha (this node): 7', 'On beta, gamma: 90'],
    ['alpha'],
  ]);
  assert.equal(seenFrom('B', 'A'), [
    'x on alpha differs from the rest of the cluster',
    ['On alpha: 7', 'On beta (this node), gamma: 90'],
    ['alpha'],
  ]);
});

test('without a majority no node is blamed, and a long list shows only what differs', () => {
  const detailsOf = (ours: readonly string[] | null, theirs: readonly string[] | null) => {
    const groups = [
      { nodes: ['A'], value: ours },
      { nodes: ['B'], value: theirs },
    ];
    const settingsDrift = [{ setting: 'x', compared: 'value', nodes: [{ node: 'B' }], groups }];
    const { message, details } = findingsOf({ settingsDrift })[0]!;
    assert.is(message, 'x differs between alpha (this node) and beta');
    return details!.map((line) => line.replace(/^.*?: /, ''));
  };
  const common = [...'abcde'];
  assert.equal(detailsOf(common, [...common, 'f']), [
    'the 5 that every node has',
    'f, the 5 that every node has',
  ]);
  assert.equal(detailsOf([], null), ['not set', 'unknown; to see it, run akamu config show there']);
  assert.equal(detailsOf(null, null), []);
});

test('peers do not advise removing a node that has yielded to a copy', () => {
  const reasons = { [PEER_B.url]: `the peer returned HTTP 503: not ready: ${DUPLICATE_REASON}` };
  const unknown = { members: [], strangers: [PEER_B.url], reasons };
  for (const status of [withPeer({ reachable: false, hasCopy: true }), unknown]) {
    const { fix, command } = findingsOf(status)[0]!;
    assert.match(fix, 'run only one copy');
    assert.is(command, undefined);
  }
});

test('a duplicate node and incomplete data are findings', () => {
  const healthy = {
    duplicateUrl: undefined,
    servesIncompleteData: () => false,
  };
  const codes = (change: object) =>
    replicaFindings('a', { ...healthy, ...change }).map(({ code }) => code);
  assert.equal(codes({ duplicateUrl: 'http://b' }), ['duplicate-node']);
  assert.equal(codes({ servesIncompleteData: () => true }), ['data-incomplete']);
  assert.equal(codes({}), []);
});

test('a node that waits for its data does not advise removing its peers', () => {
  const waiting = { ready: false, reason: 'waiting', awaitsData: true, source: null };
  const change = { ...waiting, ...withPeer({ reachable: false }), missingPeers: [PEER_B.url] };
  assert.not.match(JSON.stringify(findingsOf(change)), 'node remove');
  const { problems } = healthOf({ ...NODE_A, ...change } as ClusterStatus);
  assert.is(problems[0]!.text, `this node is not ready: waiting (${PEER_B.url})`);
  assert.equal(
    problems.map(({ command }) => command),
    ['akamu node stop-waiting', undefined],
  );
});

test('a duplicate or removed node does not advise removing its peers', () => {
  for (const [cause, advice] of [
    [{ isDuplicate: true }, 'stop the other copy'],
    [{ removed: [NODE_A.node] }, 'to bring it back'],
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
