// The commands that findings about a cluster print end those findings.

import { cpSync } from 'node:fs';
import * as assert from 'uvu/assert';
import { allowWarnings, NODE_REMOVED } from '../../../io/testing/warnings.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { fixSuite, followFix, shell, skipTime } from '../../testing/fixes.ts';
import { SHUTDOWN_GRACE_MS } from './restart-grace.ts';
import { FileNode } from './testing/file-node.ts';
import { byName, withAddresses } from './testing/resolver.ts';

allowWarnings(NODE_REMOVED);

const LOG = '[mtc]\nenabled = true\ntrust_anchor_id = "32473.1"';

const test = fixSuite();

function setPeers(node: FileNode, ...peers: readonly FileNode[]): void {
  const setting = `peers = ${JSON.stringify(peers.map(({ url }) => url))}`;
  node.edit((text) => text.replace(/^peers = .*/m, '').replace('[gossip]', `$&\n${setting}`));
}

async function pair() {
  const a = await (await FileNode.create()).start();
  const b = await a.addPeer();
  await a.until('list its peer', () => a.text.includes(b.url));
  return { a, b };
}

async function withoutDiscovery(node: FileNode): Promise<void> {
  node.edit((text) => text.replace('discovery = true', ''));
  await node.restart();
}

async function lose(node: FileNode): Promise<void> {
  await node.loseVolume();
  skipTime(SHUTDOWN_GRACE_MS);
}

test('a lost node', async () => {
  const { a, b } = await pair();
  await lose(a);
  await followFix(b, 'node-unreachable', 'akamu node remove');
});

test('a lost node, in a cluster without discovery', async () => {
  const { a, b } = await pair();
  await withoutDiscovery(a);
  await lose(b);
  const next = (output: string) => {
    assert.match(output, /delete its URL from \[gossip\] peers .* akamu reload/);
    setPeers(a);
    return shell(a, 'akamu reload');
  };
  await followFix(a, 'node-unreachable', 'akamu node remove', { next });
});

test('a wrong URL among the peers', async () => {
  allowWarnings('may be incomplete');
  const { a, b } = await pair();
  setPeers(b, a, await FileNode.create());
  await shell(b, 'akamu reload');
  await followFix(b, 'peer-never-reached', 'akamu reload', { first: () => setPeers(b, a) });
});

test('nodes that each reach themselves through a shared name', async () => {
  const [a, b] = [await FileNode.create(), await FileNode.create()];
  for (const node of [a, b]) node.edit((text) => `${text}peers = ["${byName(node.url)}"]\n`);
  b.copyKeys(await a.start());
  await b.start();
  await shell(a, 'akamu cert create www.example.com');
  // No interface has an address of the reserved range 240.0.0.0/4.
  await withAddresses(['127.0.0.1', '240.0.0.2'], async () => {
    await followFix(b, 'peer-name-shared', 'akamu reload', { first: () => setPeers(b, a) });
  });
  await shell(b, 'akamu cert show www.example.com');
});

test('nodes that do not list each other', async () => {
  const { a, b } = await pair();
  for (const node of [a, b]) await withoutDiscovery(node);
  for (const node of [a, b]) {
    node.edit((text) => text.replace(/^existing_cluster.*/m, ''));
    setPeers(node);
    await shell(node, 'akamu reload');
  }
  await followFix(b, 'peer-unconfirmed', 'akamu reload', { first: () => setPeers(b, a) });
});

test('a config file that does not say that the cluster exists', async () => {
  const { b } = await pair();
  await withoutDiscovery(b);
  b.edit((text) => text.replace('existing_cluster = true', ''));
  await followFix(b, 'cluster-unmarked', 'akamu cluster mark');
});

async function loseGossip(node: FileNode): Promise<void> {
  node.edit((text) => text.replace(/\[gossip\].*/s, ''));
  await node.restart();
}

async function errorsOf({ server: { health } }: FileNode): Promise<readonly string[]> {
  await health.refresh();
  return health.findings.filter(({ severity }) => severity === 'error').map(({ code }) => code);
}

test('a member that has lost its [gossip] section gets it back', async () => {
  allowWarnings('gossip-missing');
  for (const node of Object.values(await pair())) {
    const { text } = node;
    await loseGossip(node);
    assert.equal(await errorsOf(node), ['gossip-missing']);
    node.edit(() => text);
    await node.restart();
    await node.until('have no error', async () => (await errorsOf(node)).length === 0);
  }
});

test('the last member, without its [gossip] section, becomes a single node', async () => {
  allowWarnings('gossip-missing');
  const { a, b } = await pair();
  await lose(a);
  await loseGossip(b);
  // Longer than tombstones last.
  skipTime(30 * 86_400_000);
  await b.restart();
  assert.equal(await errorsOf(b), ['gossip-missing']);
  b.edit((text) => `${text}[gossip]\n`);
  await b.restart();
  const { out } = await b.run('cluster', 'status');
  await shell(b, /akamu node remove .*/.exec(out)![0]);
  assert.equal(await errorsOf(b), []);
  await loseGossip(b);
  assert.equal(await errorsOf(b), []);
});

test('an issuance log that has lost one of two voters', async () => {
  allowWarnings('created the key for a new issuance log');
  const a = await (await FileNode.create(LOG)).start();
  const b = await FileNode.create(`existing_cluster = true\npeers = ["${a.url}"]\n${LOG}`);
  b.copyKeys(a);
  cpSync(`${a.data}/ca/log-key.pem`, `${b.data}/ca/log-key.pem`);
  await b.start();
  await a.until('have two voters', async () => {
    const { command } = a.server.engine.operator() as OperatorSide;
    const status = await command({ kind: 'log-status' });
    return status?.ok === true && status.value.voters.filter(({ votes }) => votes).length === 2;
  });
  await lose(b);
  await followFix(a, 'log-stalled', 'akamu node remove');
});

test.run();
