// A strict node that reaches no peer, on real ports and from a config file.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST, NODE_REMOVED } from '../../io/testing/warnings.ts';
import { freeStablePort } from '../../tools/rig/ports.ts';
import { runCommand } from '../cli/testing/command.ts';
import { configAt } from '../cli/testing/node-directory.ts';
import { FileNode } from '../features/cluster/testing/file-node.ts';
import { hasCrlPort } from '../features/revocation/crl-health.ts';
import { fixSuite } from '../testing/fixes.ts';

allowWarnings('this node cannot issue');

const test = fixSuite();

async function strictNode(member?: FileNode, hasCrlPort = true): Promise<FileNode> {
  const joining = member ? `existing_cluster = true\npeers = ["${member.url}"]` : '';
  const node = await FileNode.create(`durability = "strict"\n${joining}`);
  if (member) node.copyKeys(member);
  const crlPort = hasCrlPort ? `ca_listen_addr = "127.0.0.1:${await freeStablePort()}"\n` : '';
  const server = '[tls]\nenabled = false\n[server]\nlisten_only_when_ready = true';
  node.edit((text) => text.replace('[admin]', `${crlPort}${server}\n[admin]`));
  return node.start();
}

async function strictCluster(size: number, hasCrlPort = true): Promise<FileNode[]> {
  const first = await strictNode(undefined, hasCrlPort);
  const nodes = [first];
  while (nodes.length < size) nodes.push(await strictNode(first));
  await awaitPeers(first, size - 1);
  return nodes;
}

function awaitPeers(node: FileNode, count: number): Promise<void> {
  const { membership, links } = node.server.engine.running!.node.context.gossip!;
  const reachable = () => membership.peers.filter((peer) => links.to(peer).isUp());
  return node.until(`reach ${count} peers`, () => reachable().length === count);
}

/** The status of a GET, or the error's code. */
function get(node: FileNode, port: 'acme' | 'crl' | 'admin', path: string) {
  const { listenAddr, caListenAddr, admin } = configAt(node.file);
  const address = { acme: listenAddr, crl: caListenAddr, admin: admin.listenAddr }[port];
  return fetch(`http://${address}${path}`, { headers: { Connection: 'close' } }).then(
    async (response) => (await response.arrayBuffer()) && response.status,
    (error) => error.cause.code,
  );
}

function awaitGet(node: FileNode, port: 'acme' | 'crl' | 'admin', path: string, wanted: unknown) {
  const isMet = async () => (await get(node, port, path)) === wanted;
  return node.until(`give ${wanted} for ${path} on its ${port} port`, isMet);
}

async function succeeds(node: FileNode, ...args: string[]): Promise<string> {
  const { code, out, err } = await node.run(...args);
  assert.is(code, 0, `akamu ${args.join(' ')} must succeed:\n${out}${err}`);
  return out + err;
}

async function findingCodes(node: FileNode): Promise<string[]> {
  await node.server.health.refresh();
  const { findings } = JSON.parse((await node.run('status', '--json')).out);
  return findings.map(({ code }: { code: string }) => code);
}

test('a node that reaches neither of two peers sends only its ACME clients away', async () => {
  allowWarnings('may be incomplete');
  const [node, second, third] = (await strictCluster(3)) as [FileNode, FileNode, FileNode];
  await third.stop();
  await awaitPeers(node, 1);
  assert.equal(
    [await get(node, 'acme', '/readyz'), await get(node, 'admin', '/readyz')],
    [200, 200],
  );

  assert.match((await node.run('cluster', 'status')).out, / ready +\S+ +\(this node\)/);
  assert.not.match((await node.run('cluster', 'status')).out, 'not ready');

  await second.stop();
  await awaitGet(node, 'acme', '/acme/directory', 'ECONNREFUSED');
  const { out } = await node.run('cluster', 'status');
  assert.match(out, /not ready: durability is strict.* not ready +\S+ +\(this node\)/s);
  assert.match(out, /fix: start or reconnect a peer.*fix: check this node's own network first/s);
  node.edit((text) => text.replace(/^existing_cluster.*/m, ''));
  await succeeds(node, 'cluster', 'mark');
  assert.is(await get(node, 'admin', '/readyz'), 503);
  assert.is(await get(node, 'crl', '/readyz'), 503);
  assert.is(await get(node, 'crl', '/readyz?for=crl'), 200);
  assert.is(await get(node, 'admin', '/readyz?for=crl'), 200);
  assert.is(await get(node, 'crl', '/ca/default/crl'), 200);
  assert.match(await (await fetch(`${node.url}/metrics`)).text(), /^akamu_ready 0$/m);
  const ready = await node.run('ready');
  assert.is(ready.code, 1);
  assert.match(ready.err, 'durability is strict, and no peer is reachable');

  assert.match(await succeeds(node, 'ready', '--wait'), 'no peer is reachable');
  await succeeds(node, 'cert', 'export', join(node.directory, 'export.json'));
  assert.not((await findingCodes(node)).includes('not-ready'));

  await second.start();
  await awaitGet(node, 'acme', '/readyz', 200);
});

test('with one peer there is no better address, so the node stays ready, with a warning', async () => {
  const [node, peer] = (await strictCluster(2)) as [FileNode, FileNode];
  assert.is(await succeeds(node, 'ready', '--wait'), 'ready\n');
  await peer.stop();
  await awaitPeers(node, 0);
  assert.is(await get(node, 'acme', '/readyz'), 200);
  assert.match(await succeeds(node, 'ready', '--wait'), 'this node cannot issue');
});

test('without a CRL port, the ACME port of a cut-off node stays open', async () => {
  const [node, ...peers] = (await strictCluster(3, false)) as [FileNode, ...FileNode[]];
  for (const peer of peers) await peer.stop();
  await awaitGet(node, 'acme', '/readyz', 503);
  assert.is(await get(node, 'acme', '/readyz?for=crl'), 200);
  assert.is(await get(node, 'acme', '/ca/default/crl'), 200);
});

test('a CRL port does not count if the URL of a CRL or of OCSP has the ACME port', () => {
  const hasPort = (url: object) =>
    hasCrlPort({ caListenAddr: '0.0.0.0:80', baseUrl: 'http://ca.test:8443', ca: [url] } as never);
  assert.ok(hasPort({ crlUrl: 'http://ca.test/ca/crl' }));
  assert.not(hasPort({ crlUrl: 'http://ca.test:8443/ca/crl' }));
  assert.not(hasPort({ ocspUrl: 'http://ca.test:8443/ca/ocsp' }));
});

test('a strict cluster recovers from the loss of all nodes, and reports what it has lost', async () => {
  allowWarnings(
    'the backup is missing changes made',
    'the backup is missing',
    DATA_LOST,
    NODE_REMOVED,
  );
  const [node, survivor, lost] = (await strictCluster(3)) as [FileNode, FileNode, FileNode];
  const lostId = lost.server.engine.running!.node.context.options.node;
  const file = (name: string) => join(node.directory, name);
  const issue = (name: string) => {
    const files = ['--out', file(`${name}.crt`), '--key-out', file(`${name}.key`)];
    return succeeds(node, 'cert', 'create', `${name}.example.com`, ...files);
  };
  await issue('kept');
  await succeeds(node, 'backup', file('backup'));
  await issue('lost');
  await FileNode.stopAll();
  await succeeds(node, 'restore', file('backup'), '--force', '--yes');

  await node.launch();
  await succeeds(node, 'ready', '--wait');
  await awaitGet(node, 'acme', '/acme/directory', 'ECONNREFUSED');
  await awaitGet(node, 'crl', '/ca/default/crl', 200);
  await node.until('report the loss', async () => (await findingCodes(node)).includes('data-loss'));
  await succeeds(node, 'node', 'accept-loss', '--yes');
  assert.not((await findingCodes(node)).includes('data-loss'));

  // One peer has lost only its database, and the other is removed.
  for (const suffix of ['', '-wal', '-shm'])
    rmSync(join(survivor.data, `akamu.db${suffix}`), { force: true });
  await survivor.start();
  await awaitGet(node, 'acme', '/readyz', 200);
  const removal = await runCommand(['node', 'remove', '--config', node.file, '--', lostId]);
  assert.is(removal.code, 0, removal.err);
  await issue('new');
});

test.run();
