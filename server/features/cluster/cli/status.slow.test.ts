// `akamu cluster status` and `akamu node remove` against members of a real cluster.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings, NODE_REMOVED, NODE_STOPS } from '../../../../io/testing/warnings.ts';
import { freeStablePort } from '../../../../tools/rig/ports.ts';
import { until } from '../../../../tools/rig/until.ts';
import { painter } from '../../../cli/layout.ts';
import { type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { programVersion } from '../../../cli/version.ts';
import { Member } from '../../../testing/member.ts';
import type { ClusterStatus } from '../schemas.ts';
import { NODE_A, PEER_B } from '../testing/status.ts';
import { isHealthy, statusPage } from './status.ts';

let directory = '';

test.before.each(() => {
  directory = tempDir();
});

async function akamu(
  port: number,
  args: readonly string[],
  print?: (text: string) => void,
): Promise<CommandRun> {
  const file = join(directory, 'akamu.toml');
  const key = JSON.stringify(join(directory, 'ca', 'key.pem'));
  writeFileSync(file, `[admin]\nlisten_addr = "127.0.0.1:${port}"\n[[ca]]\nkey_file = ${key}\n`);
  return runCommand([...args, '--config', file], print && { print });
}

async function statusOf(member: Member): Promise<ClusterStatus> {
  const { out } = await akamu(member.port, ['cluster', 'status', '--json']);
  return JSON.parse(out) as ClusterStatus;
}

const HEALTHY: ClusterStatus = {
  ...NODE_A,
  node: 'a'.repeat(27),
  url: 'http://a:1',
  version: '1.2.3',
  names: { ['a'.repeat(27)]: 'node1', ['b'.repeat(27)]: 'node2' },
  incarnation: '1',
  ready: true,
  reason: null,
  position: 7,
  vectorSize: 2,
  digest: { day: 0, sum: '' },
  members: [
    {
      ...PEER_B,
      node: 'b'.repeat(27),
      url: 'http://b:1',
      reachable: true,
      lastExchangeMs: 3_400,
      lagEvents: { there: 2, here: 0 },
      digest: 'equal',
      incarnation: '2',
      clockSkewSecs: 12,
    },
  ],
  strangers: [],
  removed: [],
  leases: 0,
  features: [],
  redemptions: 0,
};

test('a cluster is unhealthy if a node is missing, unresponsive, not ready or disagrees', () => {
  assert.ok(isHealthy(HEALTHY));
  const [member] = HEALTHY.members;
  const sick: readonly Partial<ClusterStatus>[] = [
    { ready: false },
    { strangers: ['http://c:1'] },
    { members: [{ ...member!, reachable: false }] },
    { members: [{ ...member!, reachable: null }] },
    { members: [{ ...member!, digest: 'different' }] },
  ];
  for (const change of sick) assert.not.ok(isHealthy({ ...HEALTHY, ...change }));
});

test('a one-way link is a failure, and the page names its direction within 80 columns', () => {
  const cases = [
    [
      'outgoing',
      false,
      'this node cannot call node2 at http://b:1 (connection refused), but it can call',
    ],
    ['incoming', true, 'node2 at http://b:1 cannot call this node, but this node can call it'],
  ] as const;
  for (const [blocked, reachable, text] of cases) {
    const members = [{ ...HEALTHY.members[0]!, blocked, reachable }];
    const reasons = reachable ? {} : { 'http://b:1': 'connection refused' };
    const page = statusPage({ ...HEALTHY, members, reasons }, painter(false));
    assert.match(page.replace(/\s+/g, ' '), `error: ${text}`);
    assert.not.match(page, 'unreachable');
    assert.ok(page.split('\n').every((line) => line.length <= 80));
    assert.not.ok(isHealthy({ ...HEALTHY, members, reasons }));
  }
});

test('the page leads with what is wrong, and has a line for each node', () => {
  assert.is(
    statusPage(
      { ...HEALTHY, ready: false, reason: 'starting', strangers: ['http://c:1'] },
      painter(false),
    ),
    `error: this node is not ready: starting
error: http://c:1 has not been reached yet
  fix: start that node, or correct [gossip] peers and run: akamu reload
warning: the clock of node2 is 12 seconds ahead
  fix: check time synchronization (NTP) on that node and on this one

2 of 3 nodes reachable

NODE   STATUS          VERSION  LAST SYNC      LAG OUT  LAG IN
node1  not ready       1.2.3    (this node)    -        -
node2  clock skew      -        3 seconds ago  2        0
c:1    no contact yet  -        -              -        -

this node  ${'a'.repeat(27)} at http://a:1
`,
  );
  assert.match(statusPage({ ...HEALTHY, members: [] }, painter(false)), /^1 of 1 node reachable\n/);
});

test('many nodes with long names fit into 80 columns', () => {
  const members = Array.from({ length: 32 }, (_, index) => ({
    ...HEALTHY.members[0]!,
    node: String(index),
    version: '10.20.30-beta.1+build.5',
    url: `https://node-${index}.ca.internal.example.com:8081`,
    lastExchangeMs: 86_400_000,
    lagEvents: { there: 1_000_000, here: 1_000_000 },
    digest: 'different' as const,
    clockSkewSecs: -86_400,
  }));
  const reason = 'it waits for all that an established peer has, and that is a great deal';
  const names = Object.fromEntries(members.map(({ node }) => [node, node.padStart(63, 'w')]));
  const page = statusPage({ ...HEALTHY, names, members, ready: false, reason }, painter(false));
  assert.is(page.match(/^w+…w+\d+ +data differs .* 1 day ago +1000000 +1000000$/gm)?.length, 32);
  assert.equal(
    page.split('\n').filter((line) => line.length > 80),
    [],
  );
});

test('the status of a server that is down is a failure with a fix', async () => {
  const { code, err } = await akamu(await freeStablePort(), ['cluster', 'status', '--watch']);
  assert.is(code, 1);
  assert.match(err, 'akamu serve --config');
});

test('a cluster is watched while a node joins it, and while one is removed', async () => {
  allowWarnings(...NODE_STOPS, NODE_REMOVED);
  const a = await Member.start({ directory, name: 'a', gossip: {} });
  const b = await Member.start({ directory, name: 'b', gossip: { peers: [a.url] } });
  try {
    await until(
      async () => isHealthy(await statusOf(b)),
      () => `it never got well:\n${b.lines.join('\n')}`,
    );
    const peerRow = /^a +(?:in sync|syncing) +(\S+) /m;
    let shown!: CommandRun;
    // A delayed response looks like clock skew until the next one arrives.
    await until(
      async () => {
        shown = await akamu(b.port, ['cluster', 'status']);
        return peerRow.exec(shown.out)?.[1] === programVersion();
      },
      () => shown.out,
    );
    assert.is(shown.code, 0);
    assert.match(shown.out, new RegExp(`^this node +${b.node} at ${b.url}\n`, 'm'));

    let pages = 0;
    const watched = await akamu(b.port, ['cluster', 'status', '--watch'], () => {
      if (++pages === 2) throw new Error('enough');
    });
    assert.match(watched.err, 'enough');
    assert.is(watched.out.split('(this node)').length, 3);

    assert.match((await akamu(b.port, ['node', 'remove', b.node])).err, 'cannot remove itself');
    for (const id of ['node2', 'http://b']) {
      const { code, err } = await akamu(b.port, ['node', 'remove', id]);
      assert.is(code, 1);
      assert.match(
        err,
        /^akamu node remove: error: unknown or ambiguous node .*akamu cluster status\n$/,
      );
    }
    for (const id of ['x'.repeat(27)]) {
      const unknown = await akamu(b.port, ['node', 'remove', id]);
      assert.is(unknown.code, 1);
      assert.match(
        unknown.err,
        /^akamu node remove: error: .*(?:node not found|no node has this id); .*akamu cluster status/,
      );
      assert.not.match(unknown.err, 'body');
    }
    const refused = await akamu(b.port, ['node', 'remove', a.node]);
    assert.is(refused.code, 1);
    assert.match(refused.err, 'still running; stop it first, or use --force');
    assert.equal((await statusOf(b)).removed, []);
    const removed = await akamu(b.port, ['node', 'remove', 'a', '--force']);
    assert.is(removed.code, 0, removed.err);
    assert.equal((await statusOf(b)).removed, [a.node]);
  } finally {
    await Promise.all([a.close(), b.close()]);
  }
});

test('a node that just stopped can be removed, even if another now has its URL', async () => {
  allowWarnings(NODE_REMOVED);
  const a = await Member.start({ directory, name: 'a', gossip: {} });
  const b = await Member.start({ directory, name: 'b', gossip: { peers: [a.url] } });
  const c = await Member.start({ directory, name: 'c', gossip: { peers: [a.url] } });
  const gone = [b.node, c.node];
  let successor: Member | undefined;
  try {
    const status = async (): Promise<ClusterStatus> => statusOf(a);
    await until(
      async () => (await status()).members.filter(({ reachable }) => reachable).length === 2,
      () => `they never met:\n${a.lines.join('\n')}`,
    );
    await Promise.all([b.close(), c.close()]);
    successor = await Member.start({ directory, name: 'd', port: c.port, gossip: {} });
    for (const node of gone) {
      const { code, err } = await akamu(a.port, ['node', 'remove', node]);
      assert.is(code, 0, err);
    }
    assert.equal((await status()).removed, [...gone].sort());
  } finally {
    await Promise.all([a.close(), b.close(), c.close(), successor?.close()]);
  }
});

test('a node is registered from the identity that another printed', async () => {
  const a = await Member.start({ directory, name: 'a', gossip: {} });
  const b = await Member.start({ directory, name: 'b', gossip: {} });
  try {
    const file = join(directory, 'b.json');
    writeFileSync(file, (await akamu(b.port, ['node', 'identity', '--json'])).out);
    const { code, err } = await akamu(a.port, ['node', 'register', file]);
    assert.is(code, 0, err);
    assert.match(err, `${b.node} at ${b.url} is registered`);
    assert.equal(
      (await statusOf(a)).members.map(({ node }) => node),
      [b.node],
    );
  } finally {
    await Promise.all([a.close(), b.close()]);
  }
});

test.run();
